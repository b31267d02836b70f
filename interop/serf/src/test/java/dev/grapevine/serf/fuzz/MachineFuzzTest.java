package dev.grapevine.serf.fuzz;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.serf.MemberStatus;
import dev.grapevine.serf.SerfCommand;
import dev.grapevine.serf.SerfMachine;
import dev.grapevine.serf.SerfMember;
import dev.grapevine.serf.SerfSettings;
import dev.grapevine.serf.types.NodeAddress;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Tag;

/**
 * Fuzzes a whole node. The input is a list of steps {@code type (1), length (2, big-endian), bytes}, each a packet,
 * stream bytes or a timer tick. The node must still see itself as alive afterwards.
 */
@Tag("slow")
class MachineFuzzTest {
    private static final Address ATTACKER = Address.ipv4(0x7F00_0009, 999);
    private static final Address LOCAL = Address.ipv4(0x7F00_0001, 7946);
    private static final long MAX_STEP_NANOS = 40_000_000_000L;

    @FuzzTest
    void localNodeStaysAlive(byte[] input) {
        SerfMachine machine = new SerfMachine(
                SerfSettings.of("self", NodeAddress.of(LOCAL)),
                RandomGeneratorFactory.of("L64X128MixRandom").create(1));
        Effects effects = new Effects();
        ByteBuffer in = ByteBuffer.wrap(input);
        long now = 0;
        long stream = -1;
        machine.handle(new Input.WallClock(0), now, effects);
        machine.handle(new Input.StreamAccepted(stream, ATTACKER), now, effects);
        while (in.remaining() >= 3) {
            int stepType = in.get() & 3;
            int length = Math.min(in.getShort() & 0xFFFF, in.remaining());
            ByteBuffer bytes = in.slice(in.position(), length);
            in.position(in.position() + length);
            switch (stepType) {
                case 0, 3 -> machine.handle(new Input.Datagram(ATTACKER, bytes), now, effects);
                case 1 -> {
                    machine.handle(new Input.StreamBytes(stream, bytes), now, effects);
                    machine.handle(new Input.StreamClosed(stream, CloseReason.RESET), now, effects);
                    machine.handle(new Input.StreamAccepted(--stream, ATTACKER), now, effects);
                }
                default -> {
                    now = Math.min(now + MAX_STEP_NANOS, Math.max(now, machine.nextDeadlineNanos()));
                    machine.handle(new Input.Tick(), now, effects);
                }
            }
            effects.clear();
        }
        machine.handle(new Input.CommandReceived(1, new SerfCommand.Members()), now, effects);
        check(effects);
    }

    private static void check(Effects effects) {
        for (Effect effect : effects.list()) {
            if (!(effect instanceof Effect.Complete(long id, Object members)) || id != 1) continue;
            for (Object element : (List<?>) members)
                if (element instanceof SerfMember member
                        && member.name().equals("self")
                        && member.status() == MemberStatus.ALIVE) return;
        }
        throw new IllegalStateException("the node no longer sees itself alive: " + effects.list());
    }
}
