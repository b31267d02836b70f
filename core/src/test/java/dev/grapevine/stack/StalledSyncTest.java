package dev.grapevine.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Command;
import dev.grapevine.protocol.ProtocolNet;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateMessage;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class StalledSyncTest {
    private static final long SECOND = 1_000_000_000L;
    private static final StateKey KEY = StateKey.shared(Namespaces.lwwMap("config"), "mode");

    private final ProtocolNet<SyncedReplica.Message, Command, SyncedReplica> net =
            new ProtocolNet<>(SyncedReplica.Message::decode, SyncedReplica::new, 1);

    /** The newcomer gets no state. Meanwhile the writer restarts and overwrites its value, and a checkpoint archives it. */
    @Test
    @Tag("slow")
    void aNewcomerIsNotReadyWithNeitherAValueNorItsSuccessor() {
        net.add(2);
        net.run(SECOND);
        net.submit(0, new SyncCommand.Start());
        net.submit(1, new SyncCommand.Start());
        net.run(5 * SECOND);
        net.submit(1, new StateCommand.Write(KEY, new byte[1], null, true));
        net.run(89 * 60 * SECOND); // the first checkpoint is due after 90 minutes
        net.intercept(arrival -> {
            if (arrival.to() != 2 || !(arrival.message().get().body() instanceof StateMessage))
                arrival.deliver().run();
        });
        net.add();
        net.run(SECOND);
        net.submit(2, new SyncCommand.Start());
        net.run(5 * SECOND);
        net.crash(1);
        net.run(SECOND);
        net.restart(1);
        net.run(SECOND);
        net.submit(1, new SyncCommand.Start());
        net.run(5 * SECOND);
        assertThat(net.node(2).sync.isInSync()).isFalse();
        net.submit(1, new StateCommand.Write(KEY, new byte[2], null, true));

        net.run(5 * 60 * SECOND);

        assertThat(net.node(2).state.store().get(KEY)).isNull();
        assertThat(net.node(2).sync.isInSync()).as("in sync without the key").isFalse();

        net.intercept(arrival -> arrival.deliver().run());
        assertThat(net.runUntil(net.node(2).sync::isInSync, 120 * SECOND)).isTrue();
        assertThat(net.node(2).state.store().get(KEY).latestValue()).hasSize(2);
    }
}
