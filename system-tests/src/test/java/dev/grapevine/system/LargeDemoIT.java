package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Hundreds of real nodes need a processor for their timers, which other tests would take from them. */
@Tag("alone")
@Timeout(300)
class LargeDemoIT {
    @Test
    void aRumorReachesFiveHundredNodes() throws Exception {
        assertThat(ChildProcess.run(0, Distribution.process("demo", "--nodes", "500", "--json")))
                .contains("\"informed\" : 500");
    }
}
