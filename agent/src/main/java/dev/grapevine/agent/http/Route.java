package dev.grapevine.agent.http;

import io.javalin.config.JavalinConfig;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.util.ArrayList;
import java.util.List;

/**
 * One row of a routing table. The first path that matches handles a request. If none of that path's routes accepts the
 * method, the response is 405, or 200 for {@code OPTIONS}, with the header {@code Allow}.
 *
 * @param path a literal path, or one that ends in a {@code <parameter>}, which matches all the rest
 */
public record Route(Methods methods, String path, Handler handler) {
    /** The methods that a route accepts. One that changes state must not accept GET, which any web page can send. */
    public enum Methods {
        GET("GET"),
        POST("POST"),
        DELETE("DELETE"),
        READ("GET", "HEAD"),
        /** PUT, which is how Consul's API writes. */
        WRITE("PUT"),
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

    /** Installs the table as one handler: Javalin would compile regular expressions for each path and method. */
    static void addAll(List<Route> routes, JavalinConfig config) {
        for (String method : Methods.ANY.names)
            config.routes.addHttpHandler(
                    HandlerType.findOrCreate(method),
                    "*",
                    context -> find(routes, method, context.path()).handle(context));
    }

    private static Handler find(List<Route> routes, String method, String path) {
        String first = null;
        List<String> allowed = new ArrayList<>();
        for (Route route : routes) {
            if (first == null && route.matches(path)) first = route.path;
            if (!route.path.equals(first)) continue;
            if (route.methods.names.contains(method)) return route.handler;
            allowed.addAll(route.methods.names);
        }
        if (first == null) throw new HttpException(404, "not found: " + method + " " + path);
        return refusal(allowed);
    }

    private static Handler refusal(List<String> allowed) {
        return context -> {
            String method = context.req().getMethod();
            context.header("Allow", "OPTIONS," + String.join(",", allowed));
            if (!method.equals("OPTIONS"))
                throw new HttpException(405, "method " + method + " not allowed: use " + String.join(" or ", allowed));
        };
    }

    private boolean matches(String requested) {
        if (path.endsWith(">")) return requested.regionMatches(0, path, 0, path.indexOf('<'));
        return requested.equals(path) || !path.endsWith("/") && requested.equals(path + "/");
    }
}
