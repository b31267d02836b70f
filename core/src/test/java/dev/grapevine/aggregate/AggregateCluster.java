package dev.grapevine.aggregate;

import dev.grapevine.core.AggregateResult;
import dev.grapevine.protocol.ProtocolNet;
import dev.grapevine.protocol.ProtocolNet.Published;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** Nodes that average one aggregate. */
final class AggregateCluster {
    static final String NAME = "load";

    final ProtocolNet<AggregateMessage, AggregateCommand, Aggregator> net;

    AggregateCluster(int cyclesPerEpoch, double loss, long latencyNanos, long seed) {
        net = new ProtocolNet<>(
                AggregateMessage::decode, (self, random) -> new Aggregator(cyclesPerEpoch, false, random), seed);
        net.network().loss(loss);
        net.network().delay(latencyNanos, latencyNanos);
    }

    int add(double value) {
        int node = net.add();
        contribute(node, value);
        return node;
    }

    void contribute(int node, double value) {
        net.submit(node, new AggregateCommand.Contribute(NAME, value)).result();
    }

    /** Returns the last result of each node that is up. */
    Map<Integer, AggregateResult> results() {
        Map<Integer, AggregateResult> results = new LinkedHashMap<>();
        for (Published published : net.events())
            if (net.isUp(published.node()) && published.event() instanceof AggregateCompleted(AggregateResult result))
                results.put(published.node(), result);
        return results;
    }

    /** Returns the root mean square error of the nodes' estimates. */
    double error(double expected, ToDoubleFunction<AggregateResult> estimate) {
        double squares = 0;
        for (int i = 0; i < net.size(); i++) {
            Aggregator.Aggregate aggregate = net.node(i).aggregates.get(NAME);
            if (aggregate == null) throw new AssertionError("a node without " + NAME);
            double deviation = estimate.applyAsDouble(aggregate.result()) - expected;
            squares += deviation * deviation;
        }
        return Math.sqrt(squares / net.size());
    }
}
