package dev.grapevine.cli.demo;

import static dev.grapevine.agent.http.Route.Methods.GET;
import static dev.grapevine.agent.http.Route.Methods.POST;
import static dev.grapevine.agent.http.Route.route;

import dev.grapevine.agent.http.Dashboard;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.agent.http.Route;
import dev.grapevine.rumor.RumorSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import picocli.CommandLine.TypeConversionException;

/** The page of {@code demo --ui}, and the requests by which it watches and changes the cluster. */
final class LiveDemo implements AutoCloseable {
    static final int MIN_NODES = 2;
    static final int MAX_NODES = 500;
    static final double MAX_LOSS = 0.9;

    private static final String DIRECTORY = "/dev/grapevine/cli/demo/";
    private static final List<String> FILES =
            List.of("demo.css", "demo.js", "live.js", "packets.js", "charts.js", "cart.js");

    private final SplittableRandom seeds;
    private final Lock changing = new ReentrantLock(true); // changes take effect in order, each on a complete cluster
    private volatile LiveCluster cluster;

    /** Prepares the first cluster, which {@link #join} starts. */
    LiveDemo(GossipOptions options, double loss, long seed) throws IOException {
        seeds = new SplittableRandom(seed);
        cluster = new LiveCluster(options, loss, seeds.nextLong());
    }

    void join() {
        changing.lock();
        try {
            cluster.join();
        } finally {
            changing.unlock();
        }
    }

    List<Route> routes() {
        List<Route> routes = new ArrayList<>(List.of(
                route(GET, "/", request -> Dashboard.serve(DIRECTORY + "index.html")),
                route(
                        GET,
                        "/demo/state",
                        request -> Response.json(cluster.view(
                                request.query("rumor"),
                                request.has("after") ? integer(request, "after", 0, Integer.MAX_VALUE) : 0))),
                change("start", this::restart),
                change(
                        "loss",
                        request -> cluster.setLoss(integer(request, "percent", 0, (int) (100 * MAX_LOSS)) / 100.0)),
                change("cut", request -> cluster.setCut(true)),
                change("heal", request -> cluster.setCut(false)),
                change("rumor", request -> cluster.startRumor(node(request))),
                change("kill", request -> cluster.kill(node(request))),
                change("write", request -> cluster.write(node(request), request.queries("item")))));
        for (String file : FILES) routes.add(route(GET, "/demo/" + file, request -> Dashboard.serve(DIRECTORY + file)));
        Dashboard.routes().stream()
                .filter(shared -> shared.path().startsWith("/ui/"))
                .forEach(routes::add);
        return routes;
    }

    private interface Change {
        void apply(Request request) throws IOException;
    }

    private Route change(String name, Change change) {
        return route(POST, "/demo/" + name, request -> {
            changing.lockInterruptibly();
            try {
                change.apply(request);
                return Response.EMPTY;
            } finally {
                changing.unlock();
            }
        });
    }

    /** A node's gossip settings are fixed at its start, so other settings mean a new cluster. */
    private void restart(Request request) throws IOException {
        GossipOptions options;
        try {
            options = new GossipOptions(
                    integer(request, "nodes", MIN_NODES, MAX_NODES),
                    integer(request, "fanout", 1, RumorSettings.MAX_FANOUT),
                    new DemoCommand.ExchangeConverter().convert(request.query("exchange")),
                    cluster.options.interval());
        } catch (TypeConversionException e) {
            throw new HttpException(400, "exchange: " + e.getMessage());
        }
        cluster.close();
        cluster = new LiveCluster(options, cluster.loss(), seeds.nextLong());
        cluster.join();
    }

    private int node(Request request) {
        int node = integer(request, "node", 0, cluster.options.nodes() - 1);
        if (!cluster.isRunning(node)) throw new HttpException(409, "node-" + node + " was killed: choose another node");
        return node;
    }

    private static int integer(Request request, String name, int min, int max) {
        String text = request.query(name);
        long value = text.matches("\\d{1,10}") ? Long.parseLong(text) : -1;
        if (value < min || value > max)
            throw new HttpException(
                    400, name + " must be an integer from " + min + " to " + max + ", not '" + text + "'");
        return (int) value;
    }

    @Override
    public void close() {
        cluster.close();
    }
}
