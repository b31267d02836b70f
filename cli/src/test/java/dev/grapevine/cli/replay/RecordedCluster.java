package dev.grapevine.cli.replay;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.MembershipSettings.Profile;
import dev.grapevine.membership.Status;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/** Records a cluster on real sockets in which a little of everything happens. */
final class RecordedCluster {
    static final byte[] KEY = new byte[32];
    static final byte[] NEW_KEY = new byte[32];

    static {
        for (int i = 0; i < KEY.length; i++) {
            KEY[i] = (byte) (i * 7 + 1);
            NEW_KEY[i] = (byte) (i * 3 + 5);
        }
    }

    private RecordedCluster() {}

    /** Joins, rumors small and large, tags, keys, a node that is killed and found dead, one that leaves. */
    static void run(UnaryOperator<Grapevine.Builder> recording, boolean sealed, int nodes) {
        Duration patience = Duration.ofSeconds(30);
        List<Grapevine> cluster = new ArrayList<>();
        try {
            for (int i = 0; i < nodes; i++) {
                Grapevine.Builder builder = recording.apply(
                        Grapevine.builder("node-" + i).cluster("recorded").profile(Profile.LOCAL));
                if (sealed) builder.encryptionKey(KEY);
                if (i > 0) builder.seeds("localhost:" + cluster.getFirst().port());
                cluster.add(builder.start());
            }
            for (Grapevine node : cluster) node.awaitMembers(nodes, patience);
            List<java.util.concurrent.CountDownLatch> receipts = new ArrayList<>();
            for (Grapevine node : cluster) {
                var latch = new java.util.concurrent.CountDownLatch(2);
                node.onRumor(rumor -> latch.countDown());
                receipts.add(latch);
            }
            cluster.get(0).gossip("Secret Code: 1234").join();
            cluster.get(1).gossip(new byte[60_000]).join(); // goes by stream
            for (var latch : receipts) await(latch);
            cluster.get(1).setTags(Map.of("role", "db", "az", "2")).join();
            if (sealed) {
                for (Grapevine node : cluster) node.keyring().install(NEW_KEY).join();
                for (Grapevine node : cluster) node.keyring().use(NEW_KEY).join();
            }
            cluster.get(2).kill();
            for (int i = 0; i < nodes; i++)
                if (i != 2)
                    cluster.get(i)
                            .awaitMembers(
                                    members -> members.stream()
                                            .anyMatch(each ->
                                                    each.name().equals("node-2") && each.status() == Status.FAILED),
                                    patience);
            cluster.get(3).close();
            cluster.get(0)
                    .awaitMembers(
                            members -> members.stream()
                                    .anyMatch(each -> each.name().equals("node-3") && each.status() == Status.LEFT),
                            patience);
        } finally {
            for (Grapevine node : cluster) node.kill();
        }
    }

    static void run(Path directory, boolean sealed) {
        run(node -> node.record(directory), sealed, 5);
    }

    private static void await(java.util.concurrent.CountDownLatch latch) {
        try {
            if (!latch.await(30, java.util.concurrent.TimeUnit.SECONDS)) throw new AssertionError("not heard");
        } catch (InterruptedException stop) {
            throw new AssertionError(stop);
        }
    }
}
