package dev.grapevine.agent.http;

import io.javalin.config.JavalinConfig;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.util.List;

/**
 * One row of a routing table. The first route that matches the method and path handles a request.
 *
 * @param path a literal path, or one that ends in a {@code <parameter>}, which matches all the rest
 */
public record Route(Methods methods, String path, Handler handler) {
    /** The methods that a route accepts. */
    public enum Methods {
        GET("GET"),
        POST("POST"),
        PUT_OR_POST("PUT", "POST"),
        DELETE("DELETE"),
        /** GET and HEAD; other methods get a 405. */
        READ("GET", "HEAD"),
        /** All but GET and HEAD, which get a 405 because any web page can make a browser send them. */
        WRITE("PUT", "POST", "DELETE", "PATCH", "OPTIONS", "TRACE"),
        ANY("GET", "HEAD", "PUT", "POST", "DELETE", "PATCH", "OPTIONS", "TRACE");

        final List<String> names;

        Methods(String... names) {
            this.names = List.of(names);
        }
    }

    /** Computes the response to a request. May block: each request has its own virtual thread. */
    @FunctionalInterface
    public interface Endpoint {
        Response handle(Request request) throws Exception;
    }

    public static Route route(Methods methods, String path, Endpoint endpoint) {
        int parameterStart = path.indexOf('<');
        return new Route(methods, path, context -> {
            String parameter =
                    parameterStart < 0 ? "" : context.req().getRequestURI().substring(parameterStart);
            endpoint.handle(new Request(context, parameter)).writeTo(context);
        });
    }

    void addTo(JavalinConfig config) {
        for (String method : Methods.ANY.names) {
            if (methods.names.contains(method)) add(config, method, handler);
            else if (methods == Methods.READ || methods == Methods.WRITE)
                add(config, method, context -> {
                    throw new HttpException(405, "method not allowed: use " + methods.names.getFirst());
                });
        }
    }

    private void add(JavalinConfig config, String method, Handler target) {
        for (String pattern : patterns())
            config.routes.addHttpHandler(HandlerType.findOrCreate(method), pattern, target);
    }

    /** Returns Javalin's patterns for the path. Its own parameters are not used, since they cannot be empty. */
    private List<String> patterns() {
        if (path.endsWith(">")) return List.of(path.substring(0, path.indexOf('<')) + "*");
        return path.endsWith("/") ? List.of(path) : List.of(path, path + "/");
    }
}
