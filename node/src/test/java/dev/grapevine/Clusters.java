package dev.grapevine;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipSettings.Profile;
import dev.grapevine.membership.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Shared by the tests of real clusters. */
final class Clusters {
    /** A generous timeout: only failing tests wait that long. */
    static final Duration SOON = Duration.ofSeconds(20);

    private Clusters() {}

    static Grapevine.Builder local(String name) {
        return Grapevine.builder(name).profile(Profile.LOCAL);
    }

    static String seed(Grapevine node) {
        return node.address().toString();
    }

    static Predicate<List<Member>> knows(String name, Status status) {
        return members -> members.stream().anyMatch(each -> each.name().equals(name) && each.status() == status);
    }

    static BlockingQueue<String> rumors(Grapevine node) {
        BlockingQueue<String> received = new LinkedBlockingQueue<>();
        node.onRumor(rumor -> received.add(rumor.asString()));
        return received;
    }

    static String next(BlockingQueue<String> received) throws InterruptedException {
        String rumor = received.poll(SOON.toMillis(), TimeUnit.MILLISECONDS);
        if (rumor == null) throw new AssertionError("no rumor within " + SOON);
        return rumor;
    }

    /** Polls until the condition holds, for counters that do not report changes. */
    static void eventually(String what, BooleanSupplier condition) throws InterruptedException {
        long until = System.nanoTime() + SOON.toNanos();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() > until) throw new AssertionError("not within " + SOON + ": " + what);
            TimeUnit.MILLISECONDS.sleep(5);
        }
    }

    /** How many packets a node dropped because they were bad. */
    static long badPackets(Grapevine node) {
        return node.metrics().entrySet().stream()
                .filter(counter -> counter.getKey().startsWith("bad_packets_"))
                .mapToLong(java.util.Map.Entry::getValue)
                .sum();
    }
}
