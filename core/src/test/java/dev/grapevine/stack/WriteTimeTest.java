package dev.grapevine.stack;

import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.random;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.membership.Profile;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import dev.grapevine.swim.MembershipSettings;
import org.junit.jupiter.api.Test;

class WriteTimeTest {
    /**
     * Drivers report the wall clock once a second. If two writes happen in the same second, the newer one must still
     * win.
     */
    @Test
    void aWriteIsStampedWithItsOwnTime() {
        MembershipSettings lan = MembershipSettings.of(Profile.LAN);
        NodeMachine node = new NodeMachine(NodeNet.settings("c", "n", 1000, address(1), null, 1, lan), random(1));
        StateKey key = StateKey.shared(Namespaces.lwwMap("config"), "mode");
        node.handle(new Input.WallClock(1_700_000_000_000L), 5_000_000, new Effects());
        node.handle(
                new Input.CommandReceived(1, new StateCommand.Write(key, new byte[1], null, true)),
                905_000_000,
                new Effects());
        Entry written = node.state().store().get(key);
        assertThat(written).isNotNull();
        assertThat(written.latest().timestamp() >>> 16).isEqualTo(1_700_000_000_900L);
    }
}
