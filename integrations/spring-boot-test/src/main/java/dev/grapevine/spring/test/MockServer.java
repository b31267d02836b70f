package dev.grapevine.spring.test;

import dev.grapevine.testkit.SimulatedCluster;
import jakarta.servlet.SessionCookieConfig;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.boot.web.servlet.AbstractFilterRegistrationBean;
import org.springframework.boot.web.servlet.ServletContextInitializer;
import org.springframework.boot.web.servlet.ServletContextInitializerBeans;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.mock.web.MockServletContext;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.MvcResult;
import org.springframework.test.web.servlet.RequestBuilder;
import org.springframework.test.web.servlet.request.MockMvcRequestBuilders;
import org.springframework.test.web.servlet.setup.DefaultMockMvcBuilder;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.util.StringUtils;
import org.springframework.web.context.WebApplicationContext;
import org.springframework.web.context.request.async.WebAsyncUtils;
import org.springframework.web.context.support.GenericWebApplicationContext;

/** Takes the place of an instance's web server. Only an application with Spring MVC loads this class. */
final class MockServer {
    private static final String BEAN = "grapevineMockMvc";

    private static final Duration ASYNC_TIMEOUT = Duration.ofSeconds(30); // Tomcat's

    private MockServer() {}

    static ConfigurableApplicationContext newContext() {
        MockServletContext servlets = new MockServletContext();
        GenericWebApplicationContext context = new GenericWebApplicationContext(servlets);
        servlets.setAttribute(WebApplicationContext.ROOT_WEB_APPLICATION_CONTEXT_ATTRIBUTE, context);
        // No server tells the starter its port.
        context.addBeanFactoryPostProcessor(beans -> {
            configure(servlets.getSessionCookieConfig(), Binder.get(context.getEnvironment()));
            int port = context.getEnvironment().getProperty("server.port", Integer.class, 0);
            context.getEnvironment()
                    .getPropertySources()
                    .addLast(new MapPropertySource(
                            "mockServer", Map.of("grapevine.registration.port", port > 0 ? port : 8080)));
        });
        return context;
    }

    /** Without an embedded server, Spring Session takes these from the servlet context. */
    private static void configure(SessionCookieConfig cookie, Binder properties) {
        String prefix = "server.servlet.session.cookie.";
        properties.bind(prefix + "name", String.class).ifBound(cookie::setName);
        properties.bind(prefix + "path", String.class).ifBound(cookie::setPath);
        properties.bind(prefix + "domain", String.class).ifBound(cookie::setDomain);
        properties.bind(prefix + "secure", Boolean.class).ifBound(cookie::setSecure);
        properties
                .bind(prefix + "max-age", String.class)
                .ifBound(age -> cookie.setMaxAge((int)
                        DurationStyle.detectAndParse(age, ChronoUnit.SECONDS).toSeconds()));
        cookie.setHttpOnly(properties.bind(prefix + "http-only", Boolean.class).orElseGet(() -> true));
        cookie.setAttribute(
                "SameSite",
                StringUtils.capitalize(
                        properties.bind(prefix + "same-site", String.class).orElseGet(() -> "lax")));
    }

    /** Also waits for an asynchronous controller. A stream that has not ended by the timeout returns what it has sent. */
    static MockHttpServletResponse perform(
            ConfigurableApplicationContext context, RequestBuilder request, SimulatedCluster cluster) throws Exception {
        MockMvc mvc = of(context);
        MvcResult result = mvc.perform(request).andReturn();
        if (!result.getRequest().isAsyncStarted()) return result.getResponse();
        if (cluster.runUntil(WebAsyncUtils.getAsyncManager(result.getRequest())::hasConcurrentResult, ASYNC_TIMEOUT))
            return mvc.perform(MockMvcRequestBuilders.asyncDispatch(result))
                    .andReturn()
                    .getResponse();
        if (result.getResponse().isCommitted()) return result.getResponse();
        throw new TimeoutException("the asynchronous request has no result after " + ASYNC_TIMEOUT.toSeconds() + " s");
    }

    /** Returns what leads through the filters that a real server would get, to the controllers. */
    private static MockMvc of(ConfigurableApplicationContext context) {
        if (!(context instanceof WebApplicationContext web))
            throw new IllegalStateException("the application is not one of Spring MVC, so it takes no requests");
        if (context.containsBean(BEAN)) return context.getBean(BEAN, MockMvc.class);
        DefaultMockMvcBuilder builder = MockMvcBuilders.webAppContextSetup(web);
        for (ServletContextInitializer initializer : new ServletContextInitializerBeans(context.getBeanFactory()))
            if (initializer instanceof AbstractFilterRegistrationBean<?> filter && filter.isEnabled())
                builder.addFilter(
                        Objects.requireNonNull(filter.getFilter()),
                        filter.getFilterName(),
                        filter.getInitParameters(),
                        filter.determineDispatcherTypes(),
                        filter.getUrlPatterns().toArray(String[]::new));
        MockMvc mvc = builder.build();
        context.getBeanFactory().registerSingleton(BEAN, mvc);
        return mvc;
    }
}
