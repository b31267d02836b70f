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

    static int run(ClientCall call) {
        if (!call.parse()) return ClientCall.FAILED;
        return call.talk("Error getting coordinates: ", client -> {
            List<String> nodes = new ArrayList<>(call.flags.rest());
            if (nodes.size() == 1) {
                try {
                    RpcBody.Stats stats = client.ask(new RpcRequest.Stats(), RpcBody.Stats.class);
                    nodes.add(stats.sections().getOrDefault("agent", Map.of()).getOrDefault("name", ""));
                } catch (UserError failure) {
                    return call.fail("Error querying agent: " + failure.why());
                }
            } else if (nodes.size() != 2) {
                return call.misused("One or two node names must be specified");
            }
            List<Coordinate> places = new ArrayList<>();
            for (String node : nodes) {
                Coordinate place = place(client, node);
                if (place == null) return call.fail("Could not find a coordinate for node " + GoFlags.quoted(node));
                places.add(place);
            }
            double millis = places.get(0).distanceNanos(places.get(1)) / 1e6;
            String text =
                    String.format(Locale.ROOT, "Estimated %s <-> %s rtt: %.3f ms", nodes.get(0), nodes.get(1), millis);
            return call.done(text, "node1", nodes.get(0), "node2", nodes.get(1), "rtt_ms", millis);
        });
    }

    private static @Nullable Coordinate place(RpcClient client, String node) throws UserError {
        var answer = client.ask(new RpcRequest.GetCoordinate(node), RpcBody.Coordinate.class);
        return answer.ok() ? answer.coord().coordinate() : null;
    }
}
