package dev.grapevine.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Guarantee;
import dev.grapevine.query.Questioned;
import dev.grapevine.rpc.Called;
import dev.grapevine.state.StateEvent;
import dev.grapevine.state.Stored;
import dev.grapevine.topic.Source;
import dev.grapevine.topic.TopicEvent;
import java.util.List;
import org.junit.jupiter.api.Test;

class EventTextTest {
    @Test
    void bytesAreCountedAndNotNamedByTheirIdentity() {
        byte[] bytes = new byte[3];
        Source source = new Source("news", "a", 1, Guarantee.ORDERED, 60_000);
        assertThat(EventText.of(new StateEvent.Keep(List.of(new Stored(bytes, bytes), new Stored(bytes, null)))))
                .isEqualTo("stores 2 entries of state");
        assertThat(EventText.of(new TopicEvent.Delivered(source, 7, bytes, Address.loopback(1), 2, 0)))
                .isEqualTo("gets message 7 of a on topic news after 2 hops, 3 bytes");
        assertThat(EventText.of(new Called("a", 1, 1, 1, "price", "", bytes, 0)))
                .isEqualTo("gets call price of a, 3 bytes");
        assertThat(EventText.of(new Questioned("a", 1, "load", bytes, 0))).isEqualTo("gets query load of a, 3 bytes");
    }
}
