package dev.grapevine.rumor;

import dev.grapevine.core.Event;
import dev.grapevine.core.GossipMode;
import dev.grapevine.protocol.ProtocolNet;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/** A simulated cluster that runs the rumor protocol and counts deliveries. */
final class RumorNet {
    static final long INTERVAL = 200_000_000;
    static final long DAY = 86_400_000_000_000L;

    final ProtocolNet<RumorMessage, PublishRumor, RumorProtocol> net;
    final Set<String> receivedTwice = new HashSet<>();
    long payloadsSent;
    long deliveries; // excluding those at the rumor's origin
    private final Set<String> received = new HashSet<>();

    RumorNet(int size, RumorSettings settings, long seed) {
        this(size, random -> new RumorProtocol(settings, DAY, 64 << 20, random), seed);
    }

    RumorNet(int size, Function<RandomGenerator, RumorProtocol> factory, long seed) {
        net = new ProtocolNet<>(RumorMessage::decode, (self, random) -> factory.apply(random), seed);
        net.reportChanges(false);
        net.observe(new ProtocolNet.Observer<>() {
            @Override
            public void sent(int from, int to, RumorMessage message, int sizeBytes) {
                if (message instanceof RumorMessage.Payloads(var batch)) payloadsSent += batch.size();
            }

            @Override
            public void published(int node, Event event) {
                Rumor rumor = (Rumor) event;
                if (rumor.hops() > 0) deliveries++;
                String delivery =
                        node + " in generation " + net.context(node).self().generation() + " received " + rumor.id();
                if (!received.add(delivery)) receivedTwice.add(delivery);
            }
        });
        net.add(size);
        net.runUntil(0);
    }

    static RumorSettings settings(GossipMode mode, int fanout, boolean continuous) {
        return new RumorSettings(INTERVAL, fanout, mode, continuous);
    }

    /** Returns settings without continuous gossip: an idle cluster sends nothing. */
    static RumorSettings quietWhenIdle() {
        return settings(GossipMode.PUSH_PULL, 1, false);
    }

    void publish(int node, int payloadBytes) {
        net.submit(node, new PublishRumor(new byte[payloadBytes])).result();
    }

    void runRounds(int count) {
        net.run(count * INTERVAL);
    }
}
