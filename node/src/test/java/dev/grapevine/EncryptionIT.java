package dev.grapevine;

import static dev.grapevine.Clusters.TIMEOUT;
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
class EncryptionIT {
    private static byte[] key(int fill) {
        byte[] key = new byte[32];
        Arrays.fill(key, (byte) fill);
        return key;
    }

    @Test
    void nodesWithTheSameKeyCommunicate() throws Exception {
        try (Grapevine a = local("a").encryptionKey(key(1)).start();
                Grapevine b = local("b").encryptionKey(key(1)).seeds(seed(a)).start()) {
            BlockingQueue<String> received = rumors(a);
            b.awaitMembers(2, TIMEOUT);
            b.gossip(Codec.STRING, "y".repeat(5_000));
            assertThat(next(received)).hasSize(5_000);
            assertThat(badPackets(a)).isZero();
        }
    }

    @Test
    void aNodeWithAWrongKeyOrNoneCannotJoin() throws Exception {
        try (Grapevine a = local("a").encryptionKey(key(1)).start();
                Grapevine wrong =
                        local("wrong").encryptionKey(key(2)).seeds(seed(a)).start();
                Grapevine plaintext = local("clear").seeds(seed(a)).start()) {
            eventually("a drops what both send", () -> badPackets(a) >= 4);
            for (Grapevine node : List.of(a, wrong, plaintext)) {
                assertThat(node.members()).extracting(Member::name).containsExactly(node.name());
            }
        }
    }

    @Test
    void aKeyRotationLosesNoMemberAndNoPacket() throws Exception {
        try (Grapevine a = local("a").encryptionKey(key(1)).start();
                Grapevine b = local("b").encryptionKey(key(1)).seeds(seed(a)).start();
                Grapevine c = local("c").encryptionKey(key(1)).seeds(seed(a)).start()) {
            List<Grapevine> all = List.of(a, b, c);
            for (Grapevine node : all) node.awaitMembers(3, TIMEOUT);
            for (Grapevine node : all)
                node.rpc().method("read", Codec.STRING, Codec.STRING).onRequest(request -> request.respond(""));
            for (Grapevine node : all) node.keyring().install(key(2)).get();
            for (Grapevine node : all) {
                node.keyring().use(key(2)).get();
                BlockingQueue<String> received = rumors(all.get((all.indexOf(node) + 1) % 3));
                node.gossip(Codec.STRING, "from " + node.name());
                // Earlier rumors may still be in flight.
                String expected = "from " + node.name();
                while (!next(received).equals(expected)) continue;
            }
            // Barrier: a member that responds has decrypted everything that the sender encrypted with the old key.
            for (int round = 0; round < 2; round++)
                for (Grapevine node : all)
                    for (Grapevine other : all)
                        if (!other.name().equals(node.name()))
                            node.rpc()
                                    .method("read", Codec.STRING, Codec.STRING)
                                    .request(other.name(), "")
                                    .get();
            for (Grapevine node : all) node.keyring().remove(key(1)).get();
            BlockingQueue<String> received = rumors(c);
            a.gossip(Codec.STRING, "all new");
            while (!next(received).equals("all new")) continue;
            for (Grapevine node : all) {
                assertThat(badPackets(node)).isZero();
                assertThat(node.members()).extracting(Member::status).containsOnly(Status.ALIVE);
            }
        }
    }

    @Test
    void aKeyInUseCannotBeRemovedNorAnUnknownOneUsed() {
        try (Grapevine a = local("a").encryptionKey(key(1)).start();
                Grapevine plaintext = local("clear").start()) {
            assertThatThrownBy(() -> a.keyring().remove(key(1)).get()).hasMessageContaining("use another one first");
            assertThatThrownBy(() -> a.keyring().use(key(2)).get()).hasMessageContaining("install it first");
            assertThatThrownBy(() -> plaintext.keyring().install(key(2)).get())
                    .hasMessageContaining("encryption is not enabled");
            assertThatThrownBy(() -> local("short").encryptionKey(new byte[16])).hasMessageContaining("32 bytes");
        }
    }

    @Test
    void aRotationWithAKeyFromOutsideEvictsTheHoldersOfTheOldOne() throws Exception {
        try (Grapevine a = local("a").encryptionKey(key(1)).start();
                Grapevine b = local("b").encryptionKey(key(1)).seeds(seed(a)).start();
                Grapevine outsider =
                        local("outsider").encryptionKey(key(1)).seeds(seed(a)).start()) {
            for (Grapevine node : List.of(a, b, outsider)) node.awaitMembers(3, TIMEOUT);
            for (Grapevine node : List.of(a, b)) node.keyring().install(key(2)).get();
            for (Grapevine node : List.of(a, b)) node.keyring().use(key(2)).get();
            for (Grapevine node : List.of(a, b)) node.keyring().remove(key(1)).get();
            eventually("the outsider is evicted", () -> a.liveMembers() == 2);
            assertThat(a.members())
                    .filteredOn(Member::isLive)
                    .extracting(Member::name)
                    .containsOnly("a", "b");
        }
    }
}
