package dev.grapevine.topic;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Event;
import dev.grapevine.core.Guarantee;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.ProtocolNet;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A payload crosses into each zone about once, and arrives even if the link that it takes fails. */
class ZoneTreesTest {
    private static final long MS = 1_000_000;
    private static final long SECOND = 1_000 * MS;
    private static final int PUBLISHERS = 10;
    private static final int ROUNDS = 10;

    private record Link(int from, int to) {}

    private final ProtocolNet<TopicMessage, TopicCommand, TopicProtocol> net = new ProtocolNet<>(
            TopicMessage::decode,
            (self, random) -> new TopicProtocol(
                    self.name(),
                    self.generation(),
                    new TopicSettings(2 * MS, 32 << 20, 64 << 20, 3_600 * SECOND, false)),
            Long.getLong("grapevine.seed", 5));
    private final List<Link> crossings = new ArrayList<>();
    private int deliveries;

    private void start(int members, IntUnaryOperator zone) {
        net.add(members);
        for (int i = 0; i < members; i++) net.setTags(i, Tags.of(Map.of("zone", "z" + zone.applyAsInt(i))));
        net.observe(new ProtocolNet.Observer<>() {
            @Override
            public void sent(int from, int to, TopicMessage message, int sizeBytes) {
                if (message instanceof TopicMessage.Payload && !zoneOf(from).equals(zoneOf(to)))
                    crossings.add(new Link(from, to));
            }

            @Override
            public void published(int node, Event event) {
                if (event instanceof TopicEvent.Delivered) deliveries++;
            }
        });
        net.run(5 * SECOND);
    }

    private String zoneOf(int member) {
        return net.context(member).self().zone();
    }

    /** Publishes, checks that every running member delivers everything, and returns the crossings per message. */
    private double publish(int publishers, Guarantee guarantee) {
        crossings.clear();
        deliveries = 0;
        for (int round = 0; round < ROUNDS; round++) {
            for (int i = 0; i < publishers; i++)
                net.submit(i, new TopicCommand.Publish("t", guarantee, 60_000, new byte[100]));
            net.run(300 * MS);
        }
        net.run(5 * SECOND);
        int running = 0;
        for (int i = 0; i < net.size(); i++) if (net.isUp(i)) running++;
        assertThat(deliveries).isEqualTo(running * publishers * ROUNDS);
        return (double) crossings.size() / (publishers * ROUNDS);
    }

    @Test
    @Tag("slow")
    void aPayloadEntersEachOtherZoneOnceAndPublishersUseDifferentGateways() {
        start(90, member -> member % 3);
        assertThat(publish(PUBLISHERS, Guarantee.RELIABLE)).isBetween(2.0, 2.1);
        assertThat(crossings.stream().map(Link::to).distinct()).hasSizeGreaterThan(3);
    }

    @Test
    void zonesOfOneOrTwoMembersAndManyZonesAreReached() {
        start(40, member -> member < 3 ? member / 2 : 2 + member % 10);
        assertThat(publish(PUBLISHERS, Guarantee.BEST_EFFORT)).isBetween(11.0, 11.5);
    }

    @ParameterizedTest
    @EnumSource(Guarantee.class)
    void backupsDeliverWhileAGatewayIsDeadAndThenStepBack(Guarantee guarantee) {
        start(60, member -> member % 3);
        publish(1, guarantee);
        net.detectionDelay(20 * SECOND);
        net.crash(crossings.getLast().to());
        publish(1, guarantee);
        net.run(20 * SECOND);
        publish(1, guarantee);
        publish(1, guarantee);
        assertThat(publish(1, guarantee)).isBetween(2.0, 2.1);
    }

    @ParameterizedTest
    @EnumSource(Guarantee.class)
    void backupsDeliverWhileTheCrossingLinksAreCutAndThenStepBack(Guarantee guarantee) {
        start(60, member -> member % 3);
        publish(1, guarantee);
        Set<Link> cut = new HashSet<>(crossings);
        net.network()
                .packetFilter((from, to) -> !cut.contains(new Link(from, to)) && !cut.contains(new Link(to, from)));
        publish(1, guarantee);
        net.network().packetFilter((from, to) -> true);
        publish(1, guarantee);
        publish(1, guarantee);
        assertThat(publish(1, guarantee)).isBetween(2.0, 2.1);
    }

    @Test
    void treesFollowMembersThatChangeTheirZone() {
        start(30, member -> member % 3);
        publish(3, Guarantee.RELIABLE);
        for (int i = 0; i < 30; i++) net.setTags(i, Tags.of(Map.of("zone", "z" + i % 2)));
        publish(3, Guarantee.RELIABLE);
        publish(3, Guarantee.RELIABLE);
        assertThat(publish(3, Guarantee.RELIABLE)).isBetween(1.0, 1.1);
    }
}
