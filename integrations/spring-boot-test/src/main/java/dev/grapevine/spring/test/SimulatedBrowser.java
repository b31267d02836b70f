package dev.grapevine.spring.test;

import dev.grapevine.testkit.SimulatedCluster;
import jakarta.servlet.ServletContext;
import jakarta.servlet.http.Cookie;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;
import org.springframework.mock.web.MockServletContext;
import org.springframework.test.web.servlet.RequestBuilder;
import org.springframework.test.web.servlet.SmartRequestBuilder;

/**
 * An HTTP client that keeps cookies, as if all instances were behind one load balancer. No partition cuts it off. Its cookies expire in
 * virtual time, and it ignores their paths and domains.
 */
public final class SimulatedBrowser {
    private record Stored(String value, @Nullable Duration expiry) {}

    private final SimulatedApplication application;
    private final SimulatedCluster cluster;
    private final Map<String, Stored> jar = new LinkedHashMap<>();

    SimulatedBrowser(SimulatedApplication application, SimulatedCluster cluster) {
        this.application = application;
        this.cluster = cluster;
    }

    /**
     * Sends a request with the present cookies through an instance's filters to its controllers, and keeps those of the response. It
     * runs like {@link SimulatedApplication#call}, so several requests can be under way at once.
     *
     * @param request such as {@code MockMvcRequestBuilders.get("/cart")}. A cookie of its own replaces the stored one of that name
     * @return a future that fails as that of {@code call} does, also with an exception that the application does not handle
     */
    public CompletableFuture<MockHttpServletResponse> send(int instance, RequestBuilder request) {
        MockHttpServletRequest preview = request.buildRequest(new MockServletContext());
        RequestBuilder withCookies = new WithCookies(request, cookies());
        return application.instance(instance).submit(preview.getMethod() + " " + preview.getRequestURI(), context -> {
            MockHttpServletResponse response = MockServer.perform(context, withCookies, cluster);
            for (Cookie cookie : response.getCookies()) {
                Duration expiry = cookie.getMaxAge() < 0 ? null : cluster.now().plusSeconds(cookie.getMaxAge());
                jar.put(cookie.getName(), new Stored(cookie.getValue(), expiry));
            }
            return response;
        });
    }

    /** Returns the values of the cookies that have not expired, by name. */
    public Map<String, String> cookies() {
        Map<String, String> values = new LinkedHashMap<>();
        jar.forEach((name, stored) -> {
            Duration expiry = stored.expiry();
            if (expiry == null || expiry.compareTo(cluster.now()) > 0) values.put(name, stored.value());
        });
        return values;
    }

    /** Returns another client that begins with the same cookies, as somebody who has stolen them would. */
    public SimulatedBrowser copy() {
        SimulatedBrowser copy = new SimulatedBrowser(application, cluster);
        copy.jar.putAll(jar);
        return copy;
    }

    private record WithCookies(RequestBuilder builder, Map<String, String> stored) implements SmartRequestBuilder {
        @Override
        public MockHttpServletRequest buildRequest(ServletContext servlets) {
            MockHttpServletRequest request = builder.buildRequest(servlets);
            Map<String, Cookie> cookies = new LinkedHashMap<>();
            stored.forEach((name, value) -> cookies.put(name, new Cookie(name, value)));
            Cookie[] own = request.getCookies();
            if (own != null) for (Cookie cookie : own) cookies.put(cookie.getName(), cookie);
            request.setCookies(cookies.values().toArray(Cookie[]::new));
            return request;
        }

        @Override
        public MockHttpServletRequest postProcessRequest(MockHttpServletRequest request) {
            return builder instanceof SmartRequestBuilder smart ? smart.postProcessRequest(request) : request;
        }
    }
}
