package dev.grapevine;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.awaitility.Awaitility;

/** Helpers for tests with nodes on real sockets. */
public final class Clusters {
    /** A generous timeout: only failing tests wait that long. */
    public static final Duration TIMEOUT = Duration.ofSeconds(20);

    private Clusters() {}

    public static Grapevine.Builder local(String name) {
        return Grapevine.builder(name).profile(Profile.LOCAL);
    }

    public static String seed(Grapevine node) {
        return node.address().toString();
    }

    static Predicate<List<Member>> knows(String name, Status status) {
        return members -> members.stream().anyMatch(member -> member.name().equals(name) && member.status() == status);
    }

    static BlockingQueue<String> rumors(Grapevine node) {
        BlockingQueue<String> received = new LinkedBlockingQueue<>();
        node.onRumor(Codec.STRING, rumor -> received.add(rumor.value()));
        return received;
    }

    static String next(BlockingQueue<String> received) throws InterruptedException {
        String rumor = received.poll(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        if (rumor == null) throw new AssertionError("no rumor within " + TIMEOUT);
        return rumor;
    }

    /** Polls until the condition holds. */
    static void eventually(String description, BooleanSupplier condition) {
        Awaitility.await(description)
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(5))
                .until(condition::getAsBoolean);
    }

    /** Returns the number of packets that a node rejected. */
    static long badPackets(Grapevine node) {
        return node.metrics().entrySet().stream()
                .filter(counter -> counter.getKey().startsWith("bad_packets_"))
                .mapToLong(java.util.Map.Entry::getValue)
                .sum();
    }
}
