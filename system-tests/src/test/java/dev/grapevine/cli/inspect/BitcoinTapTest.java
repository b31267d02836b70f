package dev.grapevine.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.bitcoin.BitcoinCommand;
import dev.grapevine.bitcoin.Propagation;
import dev.grapevine.bitcoin.node.BitcoinNode;
import dev.grapevine.bitcoin.wire.Block;
import dev.grapevine.bitcoin.wire.Header;
import dev.grapevine.bitcoin.wire.Network;
import dev.grapevine.bitcoin.wire.Transaction;
import dev.grapevine.core.Address;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Listens to a node of our own; {@code RealPeersTest} shows that real ones speak the same language. */
@Timeout(60)
class BitcoinTapTest {
    private static Block block() {
        String nowhere = "00".repeat(32) + "ffffffff";
        Transaction coinbase = Transaction.of(HexFormat.of()
                .parseHex("0100000001" + nowhere + "025100" + "ffffffff" + "01" + "00f2052a01000000" + "0151"
                        + "00000000"));
        Header genesis = Network.REGTEST.genesis();
        int nonce = 0;
        while (true) {
            Header header = Header.of(4, genesis.hash(), coinbase.id(), genesis.time() + 1, genesis.bits(), nonce++);
            if (header.hasProofOfWork()) return new Block(header, List.of(coinbase));
        }
    }

    @Test
    void showsNodesAndWhoAnnouncesABlock() throws Exception {
        Address gone;
        try (BitcoinNode node = BitcoinNode.start(Network.REGTEST, Address.loopback(0), settings -> settings);
                BitcoinTap tap = new BitcoinTap(node.address(), Network.REGTEST, false)) {
            gone = node.address();
            InspectionSnapshot quiet = tap.snapshot();
            assertThat(quiet.members()).singleElement().satisfies(each -> {
                assertThat(each.status()).isEqualTo("alive");
                assertThat(each.tags()).containsEntry("agent", "/Grapevine:0.1.0/");
            });
            assertThat(quiet.events()).isEmpty();
            Block block = block();
            node.command(new BitcoinCommand.SendBlock(block)).join();
            InspectionSnapshot view = quiet;
            while (view.events().isEmpty()) view = tap.snapshot();
            assertThat(view.events()).singleElement().satisfies(each -> {
                assertThat(each.kind()).isEqualTo("block");
                assertThat(each.subject()).isEqualTo(block.header().hash().toString());
                assertThat(each.evidence()).singleElement().asString().contains(node.address() + " announced it");
            });
            ClusterEvent first = view.events().getFirst();
            long later = Instant.parse(first.time()).toEpochMilli() + 1;
            List<Propagation.Observation> heard =
                    List.of(new Propagation.Observation(node.address(), Propagation.Form.INV, 0));
            Propagation again = new Propagation(block.header().hash(), true, 0, later, heard, 0, null, List.of(), "");
            assertThat(tap.happened(again, 1).time())
                    .as("after the node has read its clock again")
                    .isEqualTo(first.time());
        }
        try (BitcoinTap tap = new BitcoinTap(gone, Network.REGTEST, false)) {
            assertThatThrownBy(tap::snapshot).hasMessageContaining(gone + " does not answer: nobody listens there");
        }
    }
}
