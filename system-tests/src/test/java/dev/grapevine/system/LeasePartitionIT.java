package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Three real processes in network namespaces: the owner of a key is partitioned again and again. */
class LeasePartitionIT {
    private static final List<Integer> HOSTS = List.of(1, 2, 3);
    private static final Pattern OWNED = Pattern.compile("^owned (\\d+) (\\d+) (\\d+)$", Pattern.MULTILINE);

    /** Generous, since this test checks safety; {@code LeaseTest} checks the failover time in virtual time. */
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private record Tenure(int host, long token, long fromNanos, long toNanos) {}

    private final List<ChildProcess> members = new ArrayList<>();

    @Test
    void noSecondOwnerInThreePartitions() throws IOException {
        partitionTheOwner(3);
    }

    @Test
    @Tag("long")
    void noSecondOwnerInTwentyPartitions() throws IOException {
        partitionTheOwner(20);
    }

    private void partitionTheOwner(int partitions) throws IOException {
        try (TestNetwork network = new TestNetwork()) {
            try {
                for (int host : HOSTS) members.add(start(network, host));
                // Two members elect an owner too, but could not do without it.
                for (ChildProcess member : members) member.awaitOutput("^has a lease$");
                for (int i = 1; i <= partitions; i++) {
                    int leader = awaitOwnerAmong(HOSTS).host; // another one, if the last is damped

                    List<Integer> others =
                            HOSTS.stream().filter(host -> host != leader).toList();
                    if (i % 2 == 0) { // first one link, so that the two voters' promises end at different times
                        network.cut(List.of(leader), others.subList(0, 1));
                        await().pollDelay(Duration.ofMillis(500L * (i % 7))).until(() -> true);
                    }
                    network.cut(List.of(leader), others);
                    long cutNanos = System.nanoTime();
                    Tenure successor = awaitOwnerAmong(others);
                    System.out.printf(
                            "partition %d: a new owner after %d ms%n", i, (successor.fromNanos - cutNanos) / 1_000_000);
                    ChildProcess returning = members.get(leader - 1);
                    int offset = returning.output().length();
                    network.heal(List.of(leader), others);
                    await().atMost(TIMEOUT).until(() -> returning.output().indexOf("has a lease", offset) >= 0);
                }
            } finally {
                for (ChildProcess member : members) member.close();
            }
        }
        List<Tenure> reports = tenures();
        for (int i = 1; i < reports.size(); i++) {
            Tenure earlier = reports.get(i - 1);
            Tenure later = reports.get(i);
            if (earlier.host == later.host) continue;
            assertThat(later.fromNanos).as("%s starts after %s", later, earlier).isGreaterThan(earlier.toNanos);
            assertThat(later.token)
                    .as("the token of %s after %s", later, earlier)
                    .isGreaterThan(earlier.token);
        }
    }

    private static ChildProcess start(TestNetwork network, int host) throws IOException {
        List<String> command = new ArrayList<>(network.on(host));
        command.addAll(MemberJvm.command(64));
        command.addAll(List.of(
                LeaseHolderMain.class.getName(),
                "member-" + host,
                network.address(host),
                HOSTS.stream().map(seed -> network.address(seed) + ":7946").collect(Collectors.joining(","))));
        return new ChildProcess(new ProcessBuilder(command));
    }

    /** Waits until one of these hosts owns the key from now on. */
    private Tenure awaitOwnerAmong(List<Integer> hosts) {
        long now = System.nanoTime();
        return await().atMost(TIMEOUT)
                .until(
                        () -> tenures().stream()
                                .filter(tenure -> hosts.contains(tenure.host) && tenure.toNanos > now)
                                .toList(),
                        found -> !found.isEmpty())
                .getFirst();
    }

    /** Returns all reports, ordered by their start and then by their end. */
    private List<Tenure> tenures() {
        List<Tenure> all = new ArrayList<>();
        for (int host : HOSTS)
            OWNED.matcher(members.get(host - 1).output())
                    .results()
                    .forEach(line -> all.add(new Tenure(
                            host,
                            Long.parseLong(line.group(1)),
                            Long.parseLong(line.group(2)),
                            Long.parseLong(line.group(3)))));
        all.sort(Comparator.comparingLong(Tenure::fromNanos).thenComparingLong(Tenure::toNanos));
        return all;
    }
}
