package dev.grapevine.cli.demo;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Page;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a broadcast. The components are the keys of the document that {@code --json} prints.
 *
 * @param partial whether each node knew only a few neighbours
 * @param accepted messages that were published
 * @param coverage deliveries to surviving nodes, as a share of all that were due
 * @param twice messages that a node received more than once
 * @param outOfOrder messages that a node received after a later one of the same sender
 * @param payloadsPerDelivery payloads that arrived, for each delivery
 * @param payloadsSentPerDelivery payloads sent, including lost ones, for each delivery
 * @param expectedSent the least {@code payloadsSentPerDelivery} in theory: 1 / (1 - loss) by datagram, 1 by stream
 * @param lastHop longest path of a message
 * @param floodHop longest path of a flood over the same number of links per node, in theory
 * @param bytesPerNode sent by each node during the broadcast: datagrams and streams, membership included
 * @param leastBytesPerNode the payloads alone, each once
 * @param everywhere messages that every member has, according to reports; null for rumors and partial views
 * @param contradicted nodes that report the requested coverage and the budget as incompatible; null if neither is set
 * @param held whether the guarantee held
 * @param tree how the last message of the first sender travelled
 */
record BroadcastResult(
        int nodes,
        boolean partial,
        String guarantee,
        int sizeBytes,
        int messages,
        int senders,
        double loss,
        int killed,
        int accepted,
        double coverage,
        long twice,
        long outOfOrder,
        double payloadsPerDelivery,
        double payloadsSentPerDelivery,
        double expectedSent,
        int lastHop,
        double floodHop,
        double meanHops,
        double p50Millis,
        double p99Millis,
        double maxMillis,
        double seconds,
        double messagesPerSecond,
        long bytesPerNode,
        long leastBytesPerNode,
        double controlPerDelivery,
        @Nullable Long everywhere,
        @Nullable Integer contradicted,
        boolean held,
        List<Delivery> tree,
        long seed) {
    Page page() {
        Page page = new Page("Broadcast: " + messages + " messages of " + sizeBytes + " bytes among " + nodes
                + " nodes, " + guarantee + ", seed " + seed);
        page.figures(this, "nodes", "messages", "sizeBytes", "guarantee", "held", "expectedSent", "floodHop", "seed");
        page.text("At best " + Numbers.text(expectedSent) + " payloads are sent and 1 received per delivery;"
                + " Plumtree needs 3 control messages; a flood takes " + Numbers.text(floodHop) + " hops.");
        Delivery.draw(page, "How the last message of node 0 traveled.", nodes, tree);
        return page.verdict(held, "The guarantee of " + guarantee + (held ? " held." : " did not hold."));
    }
}
