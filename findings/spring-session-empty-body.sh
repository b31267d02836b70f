#!/usr/bin/env bash
# A Spring controller that starts a session and returns an empty string sends no session cookie, if Spring Session is in use.
#
# The response has the status 200 and nothing is logged, so the next request simply has no session. With one character in the body the
# cookie is sent, and so it is with Tomcat's own sessions.
#
# Seen with Spring Boot 4.2.0 (Spring Session 4.2.0, Tomcat 11.0.27). Needs mvn and a JDK 17 or newer. Takes about 30 s.
# Output seen:
#   Tomcat's sessions, body "x": cookie
#   Tomcat's sessions, body "": cookie
#   Spring Session, body "x": cookie
#   Spring Session, body "": no cookie
set -euo pipefail
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
cd "$dir"

cat >pom.xml <<'XML'
<project><modelVersion>4.0.0</modelVersion><groupId>x</groupId><artifactId>x</artifactId><version>1</version>
<parent><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-parent</artifactId><version>4.2.0</version></parent>
<dependencies>
<dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-starter-webmvc</artifactId></dependency>
<dependency><groupId>org.springframework.boot</groupId><artifactId>spring-boot-session</artifactId></dependency>
</dependencies></project>
XML
mvn -q -B dependency:copy-dependencies -DoutputDirectory=lib >/dev/null
cat >Shop.java <<'JAVA'
import java.net.*;
import org.springframework.context.annotation.*;
import org.springframework.session.MapSessionRepository;
import org.springframework.web.bind.annotation.*;
@org.springframework.boot.autoconfigure.EnableAutoConfiguration
@RestController
public class Shop {
    @org.springframework.session.config.annotation.web.http.EnableSpringHttpSession
    @Profile("spring")
    static class Sessions {
        @Bean MapSessionRepository sessions() { return new MapSessionRepository(new java.util.concurrent.ConcurrentHashMap<>()); }
    }
    @GetMapping("/") String start(@RequestParam("body") String body, jakarta.servlet.http.HttpSession session) {
        session.setAttribute("cart", "tea");
        return body;
    }
    public static void main(String[] args) throws Exception {
        for (String profile : new String[] {"tomcat", "spring"})
            try (var context = org.springframework.boot.SpringApplication.run(new Class<?>[] {Shop.class, Sessions.class}, new String[] {
                    "--server.port=0", "--logging.level.root=error", "--spring.main.banner-mode=off", "--spring.profiles.active=" + profile})) {
                for (String body : new String[] {"x", ""}) {
                    String url = "http://127.0.0.1:" + context.getEnvironment().getProperty("local.server.port") + "/?body=" + body;
                    var response = (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
                    if (response.getResponseCode() != 200) throw new AssertionError(response.getResponseCode());
                    System.out.println((profile.equals("spring") ? "Spring Session" : "Tomcat's sessions") + ", body \"" + body + "\": "
                            + (response.getHeaderField("Set-Cookie") == null ? "no cookie" : "cookie"));
                }
            }
    }
}
JAVA
javac -proc:none -cp 'lib/*' Shop.java
java -cp '.:lib/*' Shop | tee seen

diff seen - <<'SEEN'
Tomcat's sessions, body "x": cookie
Tomcat's sessions, body "": cookie
Spring Session, body "x": cookie
Spring Session, body "": no cookie
SEEN
