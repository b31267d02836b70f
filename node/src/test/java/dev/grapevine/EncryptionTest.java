package dev.grapevine;

import static dev.grapevine.Clusters.SOON;
import static dev.grapevine.Clusters.badPackets;
import static dev.grapevine.Clusters.eventually;
import static dev.grapevine.Clusters.local;
import static dev.grapevine.Clusters.next;
import static dev.grapevine.Clusters.rumors;
import static dev.grapevine.Clusters.seed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class EncryptionTest {
    private static byte[] key(int fill) {
        byte[] key = new byte[32];
        Arrays.fill(key, (byte) fill);
        return key;
    }

    @Test
    void sealedNodesUnderstandEachOther() throws Exception {
        try (Grapevine a = local("a").encryptionKey(key(1)).start();
                Grapevine b = local("b").encryptionKey(key(1)).seeds(seed(a)).start()) {
            BlockingQueue<String> received = rumors(a);
            b.awaitMembers(2, SOON);
            b.gossip("y".repeat(5_000));
            assertThat(next(received)).hasSize(5_000);
            assertThat(badPackets(a)).isZero();
        }
    }

    @Test
    void aNodeWithAnotherKeyOrNoneStaysOutside() throws Exception {
        try (Grapevine a = local("a").encryptionKey(key(1)).start();
                Grapevine wrong =
                        local("wrong").encryptionKey(key(2)).seeds(seed(a)).start();
                Grapevine clear = local("clear").seeds(seed(a)).start()) {
            eventually("a drops what both send", () -> badPackets(a) >= 4);
            for (Grapevine each : List.of(a, wrong, clear)) {
                assertThat(each.members()).extracting(Member::name).containsExactly(each.name());
            }
        }
    }

    @Test
    void aKeyRotationLosesNoMemberAndNoPacket() throws Exception {
        try (Grapevine a = local("a").encryptionKey(key(1)).start();
                Grapevine b = local("b").encryptionKey(key(1)).seeds(seed(a)).start();
                Grapevine c = local("c").encryptionKey(key(1)).seeds(seed(a)).start()) {
            List<Grapevine> all = List.of(a, b, c);
            for (Grapevine each : all) each.awaitMembers(3, SOON);
            for (Grapevine each : all) each.rpc().onRequest("read", call -> {});
            for (Grapevine each : all) each.keyring().install(key(2)).get();
            for (Grapevine each : all) {
                each.keyring().use(key(2)).get();
                BlockingQueue<String> received = rumors(all.get((all.indexOf(each) + 1) % 3));
                each.gossip("from " + each.name());
                // Older rumors may still be on their way.
                String wanted = "from " + each.name();
                while (!next(received).equals(wanted)) continue;
            }
            // Whoever answers a call has read all that the caller sealed with the old key.
            for (int round = 0; round < 2; round++)
                for (Grapevine each : all)
                    for (Grapevine other : all)
                        if (!other.name().equals(each.name()))
                            each.rpc().request(other.name(), "read", "").get();
            for (Grapevine each : all) each.keyring().remove(key(1)).get();
            BlockingQueue<String> received = rumors(c);
            a.gossip("all new");
            while (!next(received).equals("all new")) continue;
            for (Grapevine each : all) {
                assertThat(badPackets(each)).isZero();
                assertThat(each.members()).extracting(Member::status).containsOnly(Status.ALIVE);
            }
        }
    }

    @Test
    void aKeyInUseCannotBeRemovedNorAnUnknownOneUsed() {
        try (Grapevine a = local("a").encryptionKey(key(1)).start();
                Grapevine clear = local("clear").start()) {
            assertThatThrownBy(() -> a.keyring().remove(key(1)).get()).hasMessageContaining("use another one first");
            assertThatThrownBy(() -> a.keyring().use(key(2)).get()).hasMessageContaining("add it first");
            assertThatThrownBy(() -> clear.keyring().install(key(2)).get()).hasMessageContaining("no keys");
            assertThatThrownBy(() -> local("short").encryptionKey(new byte[16])).hasMessageContaining("32 bytes");
        }
    }
}
