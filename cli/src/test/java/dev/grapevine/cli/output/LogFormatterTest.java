package dev.grapevine.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.agent.Settings.LogFormat;
import java.time.Instant;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class LogFormatterTest {
    private static final String MESSAGE = "member {0}\nERROR forged \033[2J\u009b";

    private static String format(LogFormat format) {
        LogRecord entry = new LogRecord(Level.WARNING, MESSAGE);
        entry.setInstant(Instant.EPOCH);
        entry.setLoggerName("node");
        entry.setThrown(new IllegalStateException("first\nsecond"));
        return new LogFormatter(format).format(entry);
    }

    @Test
    void textFromTheNetworkCannotForgeALineOrControlATerminal() {
        assertThat(format(LogFormat.TEXT).lines().filter(line -> !line.startsWith(" ")))
                .containsExactly("1970-01-01T00:00:00.000Z WARN node member {0}\\u000aERROR forged \\u001b[2J\\u009b");
    }

    @Test
    void jsonIsOneLineWithATimestamp() {
        String line = format(LogFormat.JSON);
        assertThat(line).hasLineCount(1).doesNotContain("\u009b");
        JsonNode fields = JsonMapper.shared().readTree(line);
        assertThat(fields.get("time").asString()).isEqualTo("1970-01-01T00:00:00.000Z");
        assertThat(fields.get("message").asString()).isEqualTo(MESSAGE);
        assertThat(fields.get("exception").asString()).contains("second");
    }
}
