package dev.grapevine.serf.agent;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** {@code serf rtt}. */
final class RttCommand {
    private RttCommand() {}

    static int run(Invocation call) {
        if (!call.parse()) return Invocation.FAILURE;
        return call.withClient("Error getting coordinates: ", client -> {
            List<String> nodes = new ArrayList<>(call.flags.positional());
            if (nodes.size() == 1) {
                try {
                    RpcBody.Stats stats = client.call(new RpcRequest.Stats(), RpcBody.Stats.class);
                    nodes.add(stats.sections().getOrDefault("agent", Map.of()).getOrDefault("name", ""));
                } catch (UserError failure) {
                    return call.fail("Error querying agent: " + failure.reason());
                }
            } else if (nodes.size() != 2) {
                return call.usageError("One or two node names must be specified");
            }
            List<Coordinate> coordinates = new ArrayList<>();
            for (String node : nodes) {
                Coordinate coordinate = coordinate(client, node);
                if (coordinate == null)
                    return call.fail("Could not find a coordinate for node " + GoFlags.quoted(node));
                coordinates.add(coordinate);
            }
            double millis = coordinates.get(0).distanceNanos(coordinates.get(1)) / 1e6;
            String text =
                    String.format(Locale.ROOT, "Estimated %s <-> %s rtt: %.3f ms", nodes.get(0), nodes.get(1), millis);
            return call.succeed(text, "node1", nodes.get(0), "node2", nodes.get(1), "rtt_ms", millis);
        });
    }

    private static @Nullable Coordinate coordinate(RpcClient client, String node) throws UserError {
        var response = client.call(new RpcRequest.GetCoordinate(node), RpcBody.Coordinate.class);
        return response.ok() ? response.coord().coordinate() : null;
    }
}
