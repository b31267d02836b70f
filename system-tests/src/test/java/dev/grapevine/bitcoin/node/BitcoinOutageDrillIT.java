package dev.grapevine.bitcoin.node;

import static dev.grapevine.system.Conditions.within;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.cli.Main;
import dev.grapevine.inspect.RunningInspector;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Breaks a network of bcoin nodes, and compares what {@code inspect bitcoin} prints with the nodes' own RPC. */
@Tag("long")
@Timeout(600)
class BitcoinOutageDrillIT {
    private final List<RealPeer> started = new ArrayList<>();

    @AfterEach
    void stop() {
        started.forEach(RealPeer::close);
    }

    private RealPeer bcoin(int peerPort) {
        started.add(RealPeer.bcoin(peerPort));
        return started.getLast();
    }

    private static String address(RealPeer node) {
        return "127.0.0.1:" + node.port;
    }

    private static String tip(RealPeer node) {
        return node.call("getbestblockhash").asString();
    }

    private static void await(Callable<Boolean> condition) {
        within(Duration.ofMinutes(2)).until(condition);
    }

    private static void mine(RealPeer miner, int blocks, RealPeer... followers) {
        miner.call("generatetoaddress", blocks, miner.wallet("getnewaddress", ""));
        for (RealPeer follower : followers) await(() -> tip(follower).equals(tip(miner)));
    }

    private static String inspect(int expectedExit, String... arguments) {
        List<String> line = new ArrayList<>(List.of("inspect", "bitcoin", "--once"));
        line.addAll(List.of(arguments));
        if (!line.contains("--network")) line.addAll(List.of("--network", "regtest"));
        StringWriter text = new StringWriter();
        int exit = Main.run(new PrintWriter(text, true), new PrintWriter(text, true), line.toArray(String[]::new));
        System.out.println("$ grapevine " + String.join(" ", line) + "\n" + text);
        assertThat(exit).as(text::toString).isEqualTo(expectedExit);
        return text.toString();
    }

    @Test
    void aSplitShowsAsDifferentTips() {
        RealPeer first = bcoin(0);
        RealPeer second = bcoin(first.port);
        RealPeer third = bcoin(0);
        String[] all = {address(first), address(second), address(third)};
        assertThat(inspect(0, all)).startsWith("Bitcoin network is healthy: all 3 nodes agree on block 0");
        third.call("addnode", address(first), "onetry");
        mine(first, 10, second, third);
        assertThat(inspect(0, all)).startsWith("Bitcoin network is healthy: all 3 nodes agree on block 10");

        third.call("disconnectnode", address(first));
        await(() -> third.call("getconnectioncount").asInt() == 0);
        mine(first, 2, second);
        assertThat(inspect(1, all))
                .startsWith("Bitcoin network is degraded: 1 of 3 nodes is behind")
                .contains("Block 10 (" + tip(third) + ") is the tip of " + address(third) + ", 2 behind");

        mine(third, 2);
        assertThat(first.call("getblockhash", 10)).isEqualTo(third.call("getblockhash", 10));
        assertThat(first.call("getblockhash", 11)).isNotEqualTo(third.call("getblockhash", 11));
        for (String[] order : List.of(all, new String[] {all[2], all[1], all[0]}))
            assertThat(inspect(1, order))
                    .startsWith("Bitcoin network is degraded: the chain is split, with 1 of 3 nodes on another branch")
                    .contains("Block 12 (" + tip(first) + ")")
                    .contains("Block 12 (" + tip(third) + ") is the tip of " + address(third)
                            + "; its branch forks off after block 10");

        third.call("addnode", address(first), "onetry");
        mine(first, 1, second, third);
        assertThat(inspect(0, all)).startsWith("Bitcoin network is healthy: all 3 nodes agree on block 13");
        for (RealPeer node : started)
            assertThat(node.call("listbanned")).as("harm done by the inspector").isEmpty();
    }

    @Test
    void goesOnWithoutTheContactAndReportsAMajorityDown() throws Exception {
        RealPeer last = bcoin(0);
        RealPeer middle = bcoin(last.port);
        RealPeer contact = bcoin(middle.port); // advertises the node that it is configured to connect to
        String[] all = {address(contact), address(middle), address(last)};
        mine(last, 5, middle, contact);
        assertThat(inspect(0, address(contact))).startsWith("Bitcoin network is healthy: all 3 nodes agree on block 5");
        assertThat(inspect(1, address(contact), "--network", "main")).contains("--network");
        try (RunningInspector watching = new RunningInspector("bitcoin", address(contact), "--network", "regtest")) {
            watching.await("/v1/members", address(last));
            contact.close();
            mine(last, 1, middle);
            watching.await("/v1/members", tip(last));
            watching.await("/v1/state", address(contact) + " does not respond: connection refused");
        }
        assertThat(inspect(1, all)).startsWith("Bitcoin network is degraded: 1 of 3 nodes does not respond");

        middle.close();
        assertThatThrownBy(() -> tip(middle)).isInstanceOf(UncheckedIOException.class);
        await(() -> last.call("getconnectioncount").asInt() == 0);
        assertThat(inspect(1, all))
                .startsWith("Bitcoin network is degraded: 2 of 3 nodes do not respond")
                .contains(tip(last).substring(52));
        last.close();
        assertThat(inspect(1, all)).contains(address(last) + " does not respond: connection refused");
    }

    @Test
    void findsATransactionByItsTxid() {
        RealPeer node = bcoin(0);
        RealPeer isolated = bcoin(0);
        mine(node, 110);
        String txid = within(Duration.ofMinutes(1))
                .ignoreException(IllegalStateException.class) // until the wallet has indexed the blocks
                .until(() -> node.wallet("sendtoaddress", node.wallet("getnewaddress", ""), 1), id -> true);
        await(() -> node.call("getrawmempool").toString().contains(txid));
        assertThat(inspect(1, address(node), address(isolated), "--tx", txid))
                .contains("  served by " + address(node), "not served by " + address(isolated));
    }
}
