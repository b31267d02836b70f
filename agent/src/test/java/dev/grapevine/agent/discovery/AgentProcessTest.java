package dev.grapevine.agent.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class AgentProcessTest {
    @Test
    void aValueFollowsItsOptionInTheSameWordOrTheNext() {
        assertThat(AgentProcess.plain(List.of("--name=a=b", "--config", "c=d")))
                .isEqualTo(Map.of("--name", "a=b", "--config", "c=d"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"--help", "--name", "--name --json", "--name @file", "--join a --join b", "--nmae a", "a b"})
    void otherCommandLinesAreNotPlain(String line) {
        assertThat(AgentProcess.plain(List.of(line.split(" ")))).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--http=nowhere", "--config=/no/such/file", "--key-file=/no/such/file"})
    void theCommandExplainsWhyAnAgentCannotStart(String option) throws InterruptedException {
        assertThat(AgentProcess.runPlainly(List.of(option))).isFalse();
    }
}
