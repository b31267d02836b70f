package dev.grapevine.inspect.bitcoin;

import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.bitcoin.BitcoinCommand;
import dev.grapevine.bitcoin.Block;
import dev.grapevine.bitcoin.Header;
import dev.grapevine.bitcoin.Network;
import dev.grapevine.bitcoin.Transaction;
import dev.grapevine.bitcoin.node.BitcoinNode;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.InspectionSnapshot;
import java.io.IOException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Inspects one of our own nodes; {@code BitcoinPeersIT} covers interoperability with real ones. */
@Timeout(60)
class BitcoinInspectorIT {
    private static Block block() {
        String nullOutpoint = "00".repeat(32) + "ffffffff";
        Transaction coinbase = Transaction.of(HexFormat.of()
                .parseHex("0100000001" + nullOutpoint + "025100" + "ffffffff" + "01" + "00f2052a01000000" + "0151"
                        + "00000000"));
        Header genesis = Network.REGTEST.genesis();
        int nonce = 0;
        while (true) {
            Header header = Header.of(4, genesis.hash(), coinbase.id(), genesis.time() + 1, genesis.bits(), nonce++);
            if (header.hasProofOfWork()) return new Block(header, List.of(coinbase));
        }
    }

    private static BitcoinInspector inspect(Address address) throws IOException {
        return new BitcoinInspector(List.of(address), Network.REGTEST, Discovery.NONE, null);
    }

    @Test
    void showsNodesAndWhoAnnouncesABlock() throws Exception {
        Address closedAddress;
        try (BitcoinNode node = BitcoinNode.start(Network.REGTEST, Address.loopback(0), settings -> settings);
                BitcoinInspector inspector = inspect(node.address())) {
            closedAddress = node.address();
            InspectionSnapshot quiet = inspector.snapshot();
            assertThat(quiet.members()).singleElement().satisfies(item -> {
                assertThat(item.status()).isEqualTo("alive");
                assertThat(item.tags()).containsEntry("agent", "/Grapevine:0.3.0/");
            });
            assertThat(quiet.events()).isEmpty();
            assertThat(quiet.health().describe("Bitcoin"))
                    .isEqualTo("Bitcoin network is healthy: the only node observed is at block 0");
            Block block = block();
            node.command(new BitcoinCommand.SendBlock(block)).join();
            InspectionSnapshot view = within(Duration.ofSeconds(50))
                    .until(inspector::snapshot, latest -> !latest.events().isEmpty());
            assertThat(view.events()).singleElement().satisfies(item -> {
                assertThat(item.kind()).isEqualTo("block");
                assertThat(item.subject()).isEqualTo(block.header().hash().toString());
                assertThat(item.evidence()).singleElement().asString().contains(node.address() + " announced it");
            });
        }
        try (BitcoinInspector inspector = inspect(closedAddress)) {
            assertThatThrownBy(inspector::snapshot)
                    .hasMessageContaining(closedAddress + " does not respond: connection refused");
        }
    }
}
