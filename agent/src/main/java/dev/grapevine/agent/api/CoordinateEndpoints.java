package dev.grapevine.agent.api;

import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.Host;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.coordinates.Coordinate;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Consul's {@code /v1/coordinate}. Each request asks the members for their current Vivaldi coordinates; one that has
 * never answered is omitted.
 */
record CoordinateEndpoints(Catalog catalog) {
    private static final int MAX_CONCURRENT_LOOKUPS = 100;

    record Coord(List<Double> vec, double error, double adjustment, double height) {
        static Coord of(Coordinate coordinate) {
            return new Coord(
                    Arrays.stream(coordinate.vec()).boxed().toList(),
                    coordinate.error(),
                    coordinate.adjustment(),
                    coordinate.height());
        }
    }

    private record Entry(String node, String segment, Coord coord) {}

    /** Lists the servers of the WAN pool, of which there are none. */
    Response datacenters(Request request) {
        return Consul.json(List.of());
    }

    Response nodes(Request request) throws InterruptedException {
        return BlockingQuery.run(catalog, request, Catalog.NODES, () -> {
            BlockingQuery.requireServable(catalog, false);
            return Consul.json(locate(catalog.hosts()));
        });
    }

    Response node(Request request) throws InterruptedException {
        return BlockingQuery.run(catalog, request, Catalog.NODES, () -> {
            List<Entry> found =
                    locate(catalog.host(request.pathParam()).stream().toList());
            BlockingQuery.requireServable(catalog, !found.isEmpty());
            return found.isEmpty() ? Response.EMPTY.withStatus(404) : Consul.json(found);
        });
    }

    private List<Entry> locate(List<Host> hosts) {
        return ScatterGather.inBatches(
                hosts,
                MAX_CONCURRENT_LOOKUPS,
                host -> catalog.node()
                        .coordinate(host.name())
                        .thenApply(found -> Optional.of(new Entry(host.name(), "", Coord.of(found)))));
    }
}
