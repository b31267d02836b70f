package portal;

import jakarta.servlet.http.HttpServletRequest;
import java.io.Serializable;
import java.security.Principal;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Exchanger;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.config.annotation.web.configuration.WebSecurityCustomizer;
import org.springframework.security.web.SecurityFilterChain;
import org.springframework.security.web.context.HttpSessionSecurityContextRepository;
import org.springframework.security.web.csrf.CsrfToken;
import org.springframework.session.FindByIndexNameSessionRepository;
import org.springframework.session.SessionRepository;
import org.springframework.session.events.AbstractSessionEvent;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** A login form and a session, in whichever store is on the class path. It has no code for Grapevine. */
@SpringBootApplication
public class Portal {
    public static void main(String[] args) {
        SpringApplication.run(Portal.class, args);
        System.out.println("ready");
    }

    @Bean
    SecurityFilterChain security(HttpSecurity http) throws Exception {
        return http.authorizeHttpRequests(requests -> requests.requestMatchers("/do", "/error").permitAll().anyRequest().authenticated())
                .formLogin(Customizer.withDefaults())
                .httpBasic(basic -> basic.securityContextRepository(new HttpSessionSecurityContextRepository()))
                .build();
    }

    @Bean
    WebSecurityCustomizer withoutSecurity() {
        return web -> web.ignoring().requestMatchers("/plain");
    }

    public record Cart(String item) implements Serializable {}

    @RestController
    public static class Pages {
        private final Exchanger<String> meeting = new Exchanger<>();
        private final List<String> events = new CopyOnWriteArrayList<>();
        private final ApplicationContext context;

        Pages(ApplicationContext context) {
            this.context = context;
        }

        @EventListener
        public void onSession(AbstractSessionEvent event) {
            events.add(event.getSessionId() + " " + event.getClass().getSimpleName());
        }

        @GetMapping(path = "/", produces = "text/html")
        public String home(Principal user, CsrfToken csrf) {
            return "<h1>Hello " + user.getName() + "</h1><form method=post action=/logout><input type=hidden name=_csrf value='"
                    + csrf.getToken() + "'><button>Log out</button></form>";
        }

        /** Performs steps such as {@code set:a:1}, and returns their results. */
        @GetMapping({"/do", "/plain"})
        public String perform(@RequestParam List<String> steps, HttpServletRequest request) throws InterruptedException {
            List<String> results = new ArrayList<>();
            for (String step : steps) {
                String[] words = step.split(":");
                switch (words[0]) {
                    case "nothing" -> {}
                    case "exists" -> results.add(request.getSession(false) == null ? "ended" : "exists");
                    case "get" -> results.add(request.getSession(false) == null ? "ended" : String.valueOf(request.getSession().getAttribute(words[1])));
                    case "set" -> request.getSession().setAttribute(words[1], words[2]);
                    case "cart" -> request.getSession().setAttribute("cart", new Cart("tea"));
                    case "list" -> request.getSession().setAttribute("list", new ArrayList<String>());
                    case "mutate" -> ((List<?>) request.getSession().getAttribute("list")).add(null);
                    case "remove" -> request.getSession().removeAttribute(words[1]);
                    case "timeout" -> request.getSession().setMaxInactiveInterval(Integer.parseInt(words[1]));
                    case "rename" -> request.changeSessionId();
                    case "logout" -> request.getSession().invalidate();
                    case "meet" -> meeting.exchange("");
                    case "id" -> results.add(request.getSession().getId());
                    case "user" -> request.getSession().setAttribute(FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME, words[1]);
                    case "sessions" -> results.add(context.getBean(SessionRepository.class) instanceof FindByIndexNameSessionRepository<?> index
                            ? String.valueOf(index.findByPrincipalName(words[1]).size()) : "no lookup");
                    case "events" -> events.stream().filter(event -> event.startsWith(words[1]))
                            .forEach(event -> results.add(event.replaceAll(".* Session|Event", "").toLowerCase()));
                    default -> throw new IllegalArgumentException(step);
                }
            }
            // With an empty body, Tomcat 11 answers before any store has saved: findings/spring-session-empty-body.sh
            return results.isEmpty() ? "done" : String.join(", ", results);
        }
    }
}
