package dev.grapevine.testkit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.NodeHealth;
import dev.grapevine.ORSet;
import dev.grapevine.StateBackup;
import dev.grapevine.WriteResult;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A disk or a running member returns after the pods that knew it were replaced. */
class ReturningMemberTest {
    private static final int BEYOND_HISTORY = 520;

    @TempDir
    Path directory;

    private final SimulatedCluster cluster = SimulatedCluster.of(6, 1);
    private int starts;

    /** Nodes 0 and 1 get a new name and no data with each start. The others have volumes. */
    private final Set<Grapevine> reported = new HashSet<>();

    @BeforeEach
    void start() {
        cluster.settings(i -> (i < 2
                        ? Grapevine.builder("pod-" + starts++)
                        : Grapevine.builder("n" + i)
                                .dataDirectory(directory.resolve("n" + i))
                                .fsyncInterval(ofHours(1)))
                .reapFailedAfter(ofMinutes(1)));
        cluster.seedProvider(self ->
                cluster.up().stream().map(node -> node.address().toString()).toList());
        cluster.awaitJoined();
        admins(0).add("mallory");
        map(0).put("mallory", "token");
        map(1).put("kept", "replicated");
        cluster.runFor(ofSeconds(2));
        watchHealth();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private LwwMap<String> map(int node) {
        return cluster.node(node).state().lwwMap("tokens", Codec.STRING);
    }

    private ORSet<String> admins(int node) {
        return cluster.node(node).state().set("admins", Codec.STRING);
    }

    private void stop(int... nodes) {
        for (int node : nodes) cluster.node(node).close();
    }

    private void removeMalloryAndReplacePods(int count) {
        admins(1).remove("mallory");
        map(1).remove("mallory");
        cluster.runFor(ofMinutes(25));
        for (int i = 0; i < count; i++) {
            stop(i % 2);
            cluster.await(cluster.start(i % 2).initialSync());
            map(i % 2).put("version", "v" + i);
            cluster.runFor(ofSeconds(3));
        }
    }

    private boolean hasMallory(int node) {
        return admins(node).contains("mallory") || map(node).get("mallory").isPresent();
    }

    /** The report lasts only 40 s, so it is sampled. */
    private void watchHealth() {
        cluster.up().stream().filter(ReturningMemberTest::reportsSetAside).forEach(reported::add);
        cluster.after(Duration.ofSeconds(20), this::watchHealth);
    }

    private static boolean reportsSetAside(Grapevine node) {
        return node.health().has(NodeHealth.Kind.STATE_SET_ASIDE);
    }

    private boolean hasSetAside(int node) {
        return reported.contains(cluster.node(node)) || reportsSetAside(cluster.node(node));
    }

    private void assertAllHave(int witness, String... keys) {
        cluster.always("mallory stays removed", ofMinutes(2), () -> !hasMallory(witness));
        for (Grapevine node : cluster.up()) {
            assertThat(node.state().lwwMap("tokens", Codec.STRING).asMap())
                    .as(node.name())
                    .containsOnlyKeys(keys)
                    .containsEntry("kept", "replicated");
            assertThat(node.state().set("admins", Codec.STRING).elements()).isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void aYoungDiskIsMergedExceptForWritesThatLostToADeleteOrAnExpiredValue() {
        stop(3, 4, 5);
        Fault partition = cluster.partition(2);
        for (String key : List.of("unreplicated", "mallory", "expiring")) map(2).put(key, "older");
        stop(2);
        partition.heal();
        map(0).put("expiring", "newer", ofSeconds(1));
        removeMalloryAndReplacePods(20);
        cluster.await(cluster.start(2).initialSync());
        assertThat(admins(2).elements()).isEmpty();
        assertAllHave(0, "kept", "version", "unreplicated");
        assertThat(hasSetAside(2)).isFalse();
    }

    @Test
    @Tag("slow")
    void stateThatIsOlderThanTheHistoryIsSetAside() {
        stop(3, 4, 5);
        Fault partition = cluster.partition(2);
        WriteResult unreplicated = cluster.await(map(2).put("kept", "unreplicated"));
        removeMalloryAndReplacePods(BEYOND_HISTORY);
        assertThat(hasSetAside(0) || hasSetAside(1)).isFalse();

        // A volume returns.
        cluster.start(3);
        map(3).put("early", "before the sync");
        cluster.await(cluster.node(3).initialSync());
        assertThat(hasMallory(3)).isFalse();
        assertThat(hasSetAside(3)).isTrue();
        cluster.node(3).state().backup().discardSetAside();

        // A member returns that has run all along.
        partition.heal();
        assertAllHave(0, "kept", "version", "early");
        assertThat(hasSetAside(2)).isTrue();
        assertThatThrownBy(() -> cluster.await(unreplicated.replicatedToAll())).hasMessageContaining("set aside");
        cluster.await(cluster.await(map(2).put("version", "last")).replicatedToAll());

        // After a full stop two old volumes start first, and pass their state to a new pod.
        stop(0, 1, 2, 3);
        for (int node : new int[] {4, 5, 0}) cluster.start(node);
        cluster.await(cluster.node(0).initialSync(ofMinutes(2)));
        map(0).put("meanwhile", "v");
        stop(0);
        cluster.await(cluster.start(0).initialSync());
        cluster.start(3);
        assertAllHave(3, "kept", "version", "early", "meanwhile");
        assertThat(hasSetAside(3)).isFalse();
        cluster.runFor(ofMinutes(1));
        cluster.node(4).state().backup().discardSetAside();
        assertThat(reportsSetAside(cluster.node(4))).isFalse();

        // What was set aside can be read.
        stop(0, 3, 4, 5);
        cluster.await(cluster.start(2).state().backup().importSetAside(StateBackup.Existing.OVERWRITE));
        assertThat(map(2).get("kept")).hasValue("unreplicated");
    }
}
