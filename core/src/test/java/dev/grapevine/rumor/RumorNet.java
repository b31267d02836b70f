package dev.grapevine.rumor;

import dev.grapevine.core.Event;
import dev.grapevine.core.GossipMode;
import dev.grapevine.protocol.ProtocolNet;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/** Nodes that exchange rumors, and the rumors they received. */
final class RumorNet {
    static final long PERIOD = 200_000_000;
    static final long DAY = 86_400_000_000_000L;

    final ProtocolNet<RumorMessage, PublishRumor, RumorProtocol> net;
    final Set<String> receivedTwice = new HashSet<>();
    long payloads;
    long deliveries; // without those on the rumor's own node
    private final Set<String> received = new HashSet<>();

    RumorNet(int size, RumorSettings settings, long seed) {
        this(size, random -> new RumorProtocol(settings, DAY, random), seed);
    }

    RumorNet(int size, Function<RandomGenerator, RumorProtocol> maker, long seed) {
        net = new ProtocolNet<>(RumorMessage::decode, (self, random) -> maker.apply(random), seed);
        net.reportChanges(false);
        net.observe(new ProtocolNet.Observer<>() {
            @Override
            public void sent(int from, int to, RumorMessage message, int sizeBytes) {
                if (message instanceof RumorMessage.Payloads(var copies)) payloads += copies.size();
            }

            @Override
            public void published(int node, Event event) {
                Rumor rumor = (Rumor) event;
                if (rumor.hops() > 0) deliveries++;
                String once = node + " in life " + net.moment(node).self().generation() + " heard " + rumor.id();
                if (!received.add(once)) receivedTwice.add(once);
            }
        });
        net.add(size);
        net.runUntil(0);
    }

    static RumorSettings settings(GossipMode direction, int fanout, boolean always) {
        return new RumorSettings(PERIOD, fanout, direction, always);
    }

    /** Settings with which an idle cluster sends no rumors. */
    static RumorSettings quiet() {
        return settings(GossipMode.PUSH_PULL, 1, false);
    }

    void gossip(int node, int payloadBytes) {
        net.ask(node, new PublishRumor(new byte[payloadBytes])).result();
    }

    void periods(int count) {
        net.run(count * PERIOD);
    }
}
