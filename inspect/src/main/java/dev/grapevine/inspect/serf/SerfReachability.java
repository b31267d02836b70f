package dev.grapevine.inspect.serf;

import static dev.grapevine.inspect.MemberNames.abbreviate;

import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.Responses;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.types.Bytes;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Tests whether the members reach each other over UDP, which carries events and queries. Membership does not show
 * that, since probes fall back to TCP. SWIM's indirect ping does: a relay pings the target, and responds with an ack or a nack.
 */
final class SerfReachability {
    // Gossip piggybacked on a response to the inspector counts against its retransmit limit, so rounds are infrequent.
    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final Duration RETRY_AFTER = Duration.ofSeconds(1);
    private static final int ATTEMPTS = 4; // the WAN profile nacks after 3 s
    private static final int PINGS_PER_ROUND = 400; // every pair of 20 members
    private static final int MIN_RELAYS = 2; // per target

    private final Supplier<PacketCodec> codecs;
    private @Nullable Round last;

    private record Round(Map<String, InetSocketAddress> members, long endNanos, Condition condition) {}

    SerfReachability(Supplier<PacketCodec> codecs) {
        this.codecs = codecs;
    }

    /** @param responding the members that can serve as relays */
    Condition test(Map<String, InetSocketAddress> alive, Set<String> responding) throws InterruptedException {
        if (last != null && last.members().equals(alive) && System.nanoTime() - last.endNanos() < INTERVAL.toNanos())
            return last.condition();
        Responses<Map<String, Message>> responses = Responses.of(
                targetsByRelay(alive, responding),
                (relay, targets) -> ping(Objects.requireNonNull(alive.get(relay)), targets));
        last = new Round(alive, System.nanoTime(), judge(alive.keySet(), responses.byName()));
        return last.condition();
    }

    private static Map<String, Map<String, InetSocketAddress>> targetsByRelay(
            Map<String, InetSocketAddress> alive, Set<String> responding) {
        List<String> relays = new ArrayList<>(responding);
        relays.retainAll(alive.keySet());
        Map<String, Map<String, InetSocketAddress>> targets = new TreeMap<>();
        alive.forEach((target, address) -> {
            Collections.shuffle(relays);
            relays.stream()
                    .filter(relay -> !relay.equals(target) || relays.size() == 1)
                    .limit(Math.max(MIN_RELAYS, PINGS_PER_ROUND / alive.size()))
                    .forEach(relay -> targets.computeIfAbsent(relay, absent -> new TreeMap<>())
                            .put(target, address));
        });
        return targets;
    }

    private Map<String, Message> ping(InetSocketAddress relay, Map<String, InetSocketAddress> targets)
            throws IOException {
        Map<String, Message> responses = Map.of();
        try (SerfPinger pinger = new SerfPinger(codecs.get())) {
            for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
                for (Map.Entry<String, InetSocketAddress> target : targets.entrySet())
                    if (!(responses.get(target.getKey()) instanceof Message.Ack))
                        pinger.send(
                                target.getKey(),
                                relay,
                                seqNo -> indirectPing(seqNo, target.getKey(), target.getValue()));
                responses = pinger.await(RETRY_AFTER);
            }
        }
        return responses;
    }

    private static Message indirectPing(long seqNo, String name, InetSocketAddress address) {
        Bytes ip = Bytes.of(address.getAddress().getAddress());
        return new Message.IndirectPing(seqNo, ip, address.getPort(), name, true, null, 0, "");
    }

    /** @param responses by relay and target */
    static Condition judge(Set<String> alive, Map<String, Map<String, Message>> responses) {
        Set<String> unproven = new TreeSet<>(alive);
        Map<String, List<String>> nacks = new TreeMap<>();
        responses.forEach((relay, byTarget) -> byTarget.forEach((target, response) -> {
            if (response instanceof Message.Ack) unproven.removeAll(List.of(relay, target));
            else nacks.computeIfAbsent(target, absent -> new ArrayList<>()).add(relay);
        }));
        // A nack from a relay that nobody reaches either shows a broken path, but not at which end.
        List<String> unreached = unproven.stream().filter(nacks::containsKey).toList();
        List<String> cutOff = unreached.stream()
                .filter(target -> !unreached.containsAll(nacks.getOrDefault(target, List.of())))
                .toList();
        List<String> links = new ArrayList<>();
        nacks.forEach((target, relays) -> {
            for (String relay : relays)
                if (!cutOff.contains(target) && !cutOff.contains(relay)) links.add("from " + relay + " to " + target);
        });
        unproven.removeAll(nacks.keySet());
        nacks.values().forEach(unproven::removeAll); // a nack is a response too

        Condition.Builder udp = new Condition.Builder("udp", "the members reach each other over UDP");
        if (!cutOff.isEmpty())
            udp.degraded("no member reaches " + abbreviate(cutOff)
                    + " over UDP, so queries fail there and events are late: check the firewall");
        if (!links.isEmpty()) udp.degraded("UDP pings fail " + abbreviate(links) + ": check the firewall");
        if (!unproven.isEmpty())
            udp.notObserved("no UDP response from or about " + abbreviate(List.copyOf(unproven))
                    + ": UDP is blocked for the members, or only for the inspector");
        if (!alive.isEmpty()) udp.verified("indirect pings reach every live member");
        return udp.build();
    }
}
