package dev.grapevine.serf.agent;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Unmatched;

/** Lists {@code serf} among the commands of {@code grapevine}. {@link SerfMain} reads everything after it. */
@Command(
        name = SerfCommands.NAME,
        description = "Speak Serf: an agent and client commands like those of the program 'serf'.",
        footer = "  grapevine serf --help")
public final class SerfCommands implements Callable<Integer> {
    public static final String NAME = "serf";

    @Spec
    private @Nullable CommandSpec spec;

    @Unmatched
    private List<String> args = new ArrayList<>();

    /** For picocli. */
    public SerfCommands() {}

    @Override
    public Integer call() {
        var commandLine = Objects.requireNonNull(spec).commandLine();
        return SerfMain.run(commandLine.getOut(), commandLine.getErr(), System.getenv(), args);
    }
}
