package dev.grapevine.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.agent.http.MemberView;
import dev.grapevine.serf.memberlist.Encryptor;
import dev.grapevine.serf.memberlist.Keyring;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.memberlist.PushPull.NodeState;
import dev.grapevine.serf.memberlist.StreamCodec;
import dev.grapevine.serf.memberlist.WireSettings;
import dev.grapevine.serf.msgpack.Bytes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Opinions that real agents have only for a moment, from ports that always give the same answer. */
@Timeout(60)
class SerfTapTest {
    private final WireSettings wire = new WireSettings(Bytes.EMPTY, false, 1);
    private final Keyring keys = new Keyring(List.of(Bytes.of(new byte[16])));

    @Test
    void manyMembersAreAskedAtOnceAndOneThatLacksAnotherDoesNotFindItAlive() throws Exception {
        InetAddress here = InetAddress.getByName("127.0.0.1");
        try (ServerSocket most = new ServerSocket(0, 100, here);
                ServerSocket odd = new ServerSocket(0, 100, here)) {
            List<NodeState> all = new ArrayList<>();
            for (int i = 0; i < 40; i++) all.add(alive("m" + i, most));
            all.add(alive("odd", odd));
            answer(most, all);
            answer(odd, all.subList(1, all.size()));
            SerfTap tap = new SerfTap(wire, keys, false);
            for (int look = 0; look < 5; look++)
                assertThat(tap.look(new InetSocketAddress(here, most.getLocalPort()))
                                .views())
                        .filteredOn(each ->
                                !each.suspicions().isEmpty() || !each.error().isEmpty())
                        .containsExactly(MemberView.of("odd", Map.of("m0", "unknown")));
        }
    }

    @Test
    void aMemberWithoutAnIpAddressHidesNoOther() throws Exception {
        InetAddress here = InetAddress.getByName("127.0.0.1");
        try (ServerSocket port = new ServerSocket(0, 100, here)) {
            answer(port, List.of(alive("a", port), new NodeState("odd", Bytes.of(new byte[5]), 1, null, 1, 0, null)));
            InspectionSnapshot view =
                    new SerfTap(wire, keys, false).look(new InetSocketAddress(here, port.getLocalPort()));
            assertThat(view.members())
                    .extracting(InspectionSnapshot.MemberInfo::name)
                    .containsExactly("a");
        }
    }

    private static NodeState alive(String name, ServerSocket at) {
        return new NodeState(name, Bytes.of(at.getInetAddress().getAddress()), at.getLocalPort(), null, 1, 0, null);
    }

    private void answer(ServerSocket port, List<NodeState> members) {
        Bytes state = new StreamCodec(wire, new Encryptor(keys, new SecureRandom()))
                .encode(new PushPull(false, members, Bytes.EMPTY), false);
        Thread.ofPlatform().daemon().start(() -> {
            while (!port.isClosed())
                try (Socket asker = port.accept()) {
                    asker.getOutputStream().write(state.array());
                    asker.getInputStream().readAllBytes(); // closing earlier would reset the connection
                } catch (IOException ended) {
                    // The test is over, or the tap will report it.
                }
        });
    }
}
