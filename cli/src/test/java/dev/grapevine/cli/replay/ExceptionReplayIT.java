package dev.grapevine.cli.replay;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.sim.replay.Recording;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExceptionReplayIT {
    @Test
    @SuppressWarnings("NullAway") // the missing payload stands in for a bug
    void theExceptionOfARealNodeIsReproducedAndListed(@TempDir Path directory) throws IOException {
        try (Grapevine node = Grapevine.builder("a").record(directory).start()) {
            ExtensionHost.of(node).driver().post(new RpcCommand.Request("a", "h", "", null, 1_000_000_000));
        }
        List<String> lines = new ArrayList<>();

        ReplayResult result = new NodeReplayer(Recording.find(directory).getFirst(), KeyFinder.NONE, null, lines::add)
                .run(Long.MAX_VALUE - 1);

        assertThat(result.outcome()).isEqualTo("same");
        assertThat(lines).anyMatch(line -> line.contains("threw java.lang.NullPointerException"));
    }
}
