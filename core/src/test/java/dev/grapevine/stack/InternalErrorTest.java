package dev.grapevine.stack;

import static dev.grapevine.stack.TestPackets.typed;
import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static dev.grapevine.swim.Members.random;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.internal.Interner;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import dev.grapevine.swim.Message;
import dev.grapevine.transport.engine.StreamSession;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** An exception in the middle of an input leaves nothing half done that the node or a peer would trust. */
class InternalErrorTest {
    private static final long STREAM = -1;

    /** Stands for a bug in the code that interns values of one class. */
    private static final class Bug implements Interner {
        String className = "";

        @Override
        public <T> T intern(T value) {
            if (!value.getClass().getSimpleName().equals(className)) return value;
            className = "";
            throw new IllegalStateException("a bug");
        }
    }

    private final Bug bug = new Bug();
    private final NodeMachine node = new NodeMachine(NodeNet.settings(0, null), random(1), bug);
    private final StreamSession session = new StreamSession(new Envelope("c", null, ProcessSecret.simulated(1)), 1, 0);
    private final Effects effects = new Effects();
    private long nowNanos;

    private void handle(Input input) {
        effects.clear();
        nowNanos += NodeNet.SECOND / 2;
        node.handle(input, nowNanos, effects);
    }

    /** Has a connection bring news of two members, in two packets of one chunk, while the bug strikes. */
    private void receiveTwoPackets(String className) {
        StateKey key = StateKey.shared(Namespaces.multiValueMap("x"), "k");
        handle(new Input.CommandReceived(1, new StateCommand.Write(key, new byte[1], null, false)));
        handle(new Input.StreamAccepted(STREAM, address(99)));
        handle(new Input.StreamBytes(STREAM, session.clientHello(0)));
        handle(new Input.StreamBytes(STREAM, session.encodeFrame(new Effects())));
        ByteBuffer chunk = ByteBuffer.allocate(1000);
        for (int id : List.of(7, 8))
            chunk.put(session.encodeFrame(new Effects(), typed(new Message.Update.Alive(member(id), 0))));
        bug.className = className;
        assertThatThrownBy(() -> handle(new Input.StreamBytes(STREAM, chunk.flip())))
                .hasMessage("a bug");
    }

    private List<String> changedMembers() {
        List<String> names = new ArrayList<>();
        for (Effect effect : effects.list())
            if (effect instanceof Effect.Publish(MembershipEvent.MemberChanged change))
                names.add(change.member().name());
        return names;
    }

    @Test
    void everyMembershipEventIsPublishedOnceAlthoughAProtocolThrowsOnOne() {
        receiveTwoPackets("Writer"); // in the replica, when it learns of a member
        assertThat(changedMembers()).containsExactly(member(7).name(), member(8).name());

        handle(new Input.Tick());
        assertThat(changedMembers()).isEmpty();
    }

    @Test
    void aConnectionWhoseChunkWasNotHandledToItsEndIsClosedWithoutAnAck() {
        receiveTwoPackets("Member"); // while the first packet is decoded
        assertThat(effects.list()).containsExactly(new Effect.CloseStream(STREAM));
    }
}
