package dev.grapevine.system.consul;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** What health checks report, and when. */
final class CheckCases {
    private CheckCases() {}

    static void run(Side side) throws IOException {
        side.register("note", "'Check': {'TTL': '1h'}");
        for (String report : List.of("pass", "fail")) {
            for (String note : List.of("one", "two"))
                side.put("agent/check/" + report + "/service:note?note=" + note, "");
            side.observe(
                    "note of a second " + report + " at the agent",
                    side.check("service:note").path("Output"));
            side.observe(
                    "note of a second " + report + " in the catalog",
                    side.settled("health/checks/note").at("/0/Output"));
        }
        side.put("agent/check/update/service:note", "{'Status': 'warning', 'Output': '" + "x".repeat(3000) + "'}");
        side.observe(
                "length of an output of 3000",
                side.check("service:note").path("Output").asString().length());
        probes(side);

        side.register("ttl", "'Check': {'TTL': '3s'}");
        long start = System.nanoTime();
        side.put("agent/check/pass/service:ttl", "");
        side.observe(
                "a TTL expires",
                Side.becomes(Side.PATIENCE, () -> status(side, "ttl").equals("critical")));
        side.observe(
                "but not early",
                System.nanoTime() - start >= Duration.ofSeconds(3).toNanos());
    }

    private static void probes(Side side) throws IOException {
        List<String> checks = new ArrayList<>();
        for (String path : List.of("200", "204", "302", "304", "401", "429", "500", "200?a=b|c", "200/a b"))
            checks.add("'HTTP': 'http://127.0.0.1:PORT/" + path + "'");
        for (String method : List.of("'PATCH'", "'get'", "'POST', 'Body': 'x'"))
            checks.add("'HTTP': 'http://127.0.0.1:PORT/200', 'Method': " + method);
        checks.addAll(List.of(
                "'TCP': ':PORT'", "'TCP': 'localhost:PORT'", "'TCP': '0.0.0.0:PORT'", "'HTTP': 'http://:PORT/200'"));
        HttpServer web = serve(new AtomicInteger());
        try {
            List<Integer> accepted = new ArrayList<>();
            for (int i = 0; i < checks.size(); i++) {
                String check =
                        checks.get(i).replace("PORT", "" + web.getAddress().getPort());
                accepted.add(side.register("p" + i, "'Check': {'Interval': '1s', 'Timeout': '20s', " + check + "}")
                        .status());
            }
            for (int i = 0; i < checks.size(); i++) {
                String id = "service:p" + i;
                boolean ran = accepted.get(i) == 200
                        && Side.becomes(
                                Side.PATIENCE,
                                () -> !side.check(id)
                                        .path("Output")
                                        .asString("")
                                        .isEmpty());
                side.observe(checks.get(i), ran ? status(side, "p" + i) : accepted.get(i));
            }
        } finally {
            web.stop(0);
        }
    }

    static void timeouts(Side side) throws IOException {
        AtomicInteger override = new AtomicInteger(503);
        HttpServer web = serve(override);
        try {
            side.register(
                    "starting",
                    "'Check': {'HTTP': 'http://127.0.0.1:" + web.getAddress().getPort()
                            + "/200', 'Interval': '2s', 'DeregisterCriticalServiceAfter': '5s'}");
            side.observe(
                    "DeregisterCriticalServiceAfter 5s removes within 15 s",
                    Side.becomes(
                            Duration.ofSeconds(15),
                            () -> side.check("service:starting").isMissingNode()));
            override.set(0);
            side.observe(
                    "the service then recovers",
                    Side.becomes(Side.PATIENCE, () -> status(side, "starting").equals("passing")));
        } finally {
            web.stop(0);
        }
        side.register("silent", "'Check': {'TTL': '4s'}");
        side.put("agent/check/pass/service:silent", "");
        side.observe(
                "a TTL of 4s expires within 12 s of repeated registrations",
                Side.becomes(Duration.ofSeconds(12), () -> {
                    side.register("silent", "'Check': {'TTL': '4s'}");
                    return status(side, "silent").equals("critical");
                }));
    }

    private static String status(Side side, String service) throws IOException {
        return side.check("service:" + service).path("Status").asString("");
    }

    /** Starts a server that responds with the status at the start of the path, unless {@code override} has one. */
    private static HttpServer serve(AtomicInteger override) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 100);
        server.createContext("/", exchange -> {
            exchange.getRequestBody().readAllBytes();
            exchange.getResponseHeaders().add("Location", "/200");
            exchange.getResponseHeaders().add("Connection", "close");
            int asked = Integer.parseInt(exchange.getRequestURI().getPath().substring(1, 4));
            exchange.sendResponseHeaders(override.get() == 0 ? asked : override.get(), -1);
            exchange.close();
        });
        server.start();
        return server;
    }
}
