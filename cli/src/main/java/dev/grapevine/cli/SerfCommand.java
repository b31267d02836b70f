package dev.grapevine.cli;

import dev.grapevine.serf.agent.SerfMain;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Unmatched;

/** Lists {@code serf} among the commands of {@code grapevine}. {@link SerfMain} parses the remaining arguments. */
@Command(
        name = SerfCommand.NAME,
        description = "Run a drop-in replacement for the serf program: its agent and client commands.",
        footer = "  grapevine serf --help")
public final class SerfCommand implements Callable<Integer> {
    public static final String NAME = "serf";

    @Spec
    private @Nullable CommandSpec spec;

    @Unmatched
    private List<String> args = new ArrayList<>();

    /** For picocli. */
    public SerfCommand() {}

    @Override
    public Integer call() {
        var commandLine = Objects.requireNonNull(spec).commandLine();
        return SerfMain.run(commandLine.getOut(), commandLine.getErr(), System.getenv(), args);
    }
}
