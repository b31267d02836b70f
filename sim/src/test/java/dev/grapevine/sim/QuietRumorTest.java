package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Effect;
import dev.grapevine.rumor.PublishRumor;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.swim.MemberCommand;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Rumors in an otherwise quiet cluster. */
class QuietRumorTest {
    @Test
    void lateJoinerReceivesAnOldRumor() {
        Simulation sim = Simulation.of(3);
        for (int i = 0; i < 2; i++) sim.add(TestNodes::lan);
        Set<Integer> receivers = new LinkedHashSet<>();
        sim.onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (effect instanceof Effect.Publish(Rumor rumor)) receivers.add(host.index());
            }
        });
        Host first = sim.hosts().get(0);
        Host second = sim.hosts().get(1);
        sim.command(first, new PublishRumor(new byte[] {1}));
        sim.runFor(Duration.ofSeconds(60)); // alone: it knows no other node
        assertThat(receivers).containsExactly(0);
        sim.command(second, new MemberCommand.Join(List.of(first.address().toString())));
        sim.runFor(Duration.ofSeconds(10));
        assertThat(receivers).containsExactly(0, 1);
    }
}
