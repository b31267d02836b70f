package dev.grapevine.spring.test;

import java.util.Map;
import org.springframework.boot.web.servlet.AbstractFilterRegistrationBean;
import org.springframework.boot.web.servlet.ServletContextInitializer;
import org.springframework.boot.web.servlet.ServletContextInitializerBeans;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.mock.web.MockServletContext;
import org.springframework.test.web.servlet.MockMvc;
import org.springframework.test.web.servlet.setup.DefaultMockMvcBuilder;
import org.springframework.test.web.servlet.setup.MockMvcBuilders;
import org.springframework.web.context.WebApplicationContext;
import org.springframework.web.context.support.GenericWebApplicationContext;

/** Takes the place of an instance's web server. Only an application with Spring MVC loads this class. */
final class MockServer {
    private static final String BEAN = "grapevineMockMvc";

    private MockServer() {}

    static ConfigurableApplicationContext newContext() {
        MockServletContext servlets = new MockServletContext();
        GenericWebApplicationContext context = new GenericWebApplicationContext(servlets);
        servlets.setAttribute(WebApplicationContext.ROOT_WEB_APPLICATION_CONTEXT_ATTRIBUTE, context);
        // No server tells the starter its port.
        context.addBeanFactoryPostProcessor(beans -> {
            int port = context.getEnvironment().getProperty("server.port", Integer.class, 0);
            context.getEnvironment()
                    .getPropertySources()
                    .addLast(new MapPropertySource(
                            "mockServer", Map.of("grapevine.registration.port", port > 0 ? port : 8080)));
        });
        return context;
    }

    /** Returns what leads through the filters that a real server would get, to the controllers. */
    static MockMvc of(ConfigurableApplicationContext context) {
        if (!(context instanceof WebApplicationContext web))
            throw new IllegalStateException("the application is not one of Spring MVC, so it takes no requests");
        if (context.containsBean(BEAN)) return context.getBean(BEAN, MockMvc.class);
        DefaultMockMvcBuilder builder = MockMvcBuilders.webAppContextSetup(web);
        for (ServletContextInitializer initializer : new ServletContextInitializerBeans(context.getBeanFactory()))
            if (initializer instanceof AbstractFilterRegistrationBean<?> filter && filter.isEnabled())
                builder.addFilter(
                        filter.getFilter(),
                        filter.getFilterName(),
                        filter.getInitParameters(),
                        filter.determineDispatcherTypes(),
                        filter.getUrlPatterns().toArray(String[]::new));
        MockMvc mvc = builder.build();
        context.getBeanFactory().registerSingleton(BEAN, mvc);
        return mvc;
    }
}
