package dev.grapevine.bench;

import dev.grapevine.bench.agent.AgentSuite;
import dev.grapevine.bench.app.AppSuite;
import dev.grapevine.bench.harness.Comparison;
import dev.grapevine.bench.harness.Suite;
import dev.grapevine.bench.membership.ClusterSuite;
import dev.grapevine.bench.membership.ContentionSuite;
import dev.grapevine.bench.membership.JoinSuite;
import dev.grapevine.bench.membership.MembershipSuite;
import dev.grapevine.bench.rpc.RpcSuite;
import dev.grapevine.bench.service.ServiceSuite;
import dev.grapevine.bench.state.StateSuite;
import dev.grapevine.bench.sweep.SweepSuite;
import dev.grapevine.bench.topics.TopicsSuite;
import java.io.IOException;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code bench/run}. The script of that name builds what a suite needs, and starts this in the root of the repository. */
@Command(
        name = "bench/run",
        description = {
            "Measures Grapevine, by itself and beside other libraries. Most suites need Linux, and root to count packets.",
            "Exits with 1 if a measurement fails or misses its goal, and with 2 on wrong usage."
        },
        synopsisSubcommandLabel = "SUITE [OPTION...]",
        commandListHeading = "Suites:%n",
        subcommands = {
            AppSuite.class,
            ServiceSuite.class,
            TopicsSuite.class,
            StateSuite.class,
            RpcSuite.class,
            MembershipSuite.class,
            AgentSuite.class,
            SweepSuite.class,
            ClusterSuite.class,
            JoinSuite.class,
            ContentionSuite.class,
            MicroCommand.class,
            ReconcileBench.Subcommand.class,
            Main.Scale.class,
            TablesCommand.class
        },
        footer = {
            "  bench/run app --help",
            "  bench/run app rpc-1-caller --libraries grapevine,jgroups",
            "  bench/run topics --runs 3 --publish"
        })
public final class Main {
    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = CommandLine.ScopeType.INHERIT,
            description = "Show this help.")
    @SuppressWarnings("UnusedVariable") // picocli reads it
    private boolean wantsHelp;

    /** Only for the list of suites: the script starts this one itself, since it has another class path and heap. */
    @Command(name = "scale", description = "Load and convergence of up to 10,000 simulated members.")
    static final class Scale {}

    private Main() {}

    public static void main(String[] arguments) throws IOException {
        CommandLine program = program();
        int exitCode = program.execute(arguments);
        // A failed measurement is a result too, and the pages show it.
        for (CommandLine command : program.getSubcommands().values())
            if (command.getCommand() instanceof Suite suite && suite.hasPublished()) new TablesCommand().call();
        System.exit(exitCode);
    }

    static CommandLine program() {
        CommandLine program = new CommandLine(new Main());
        program.getCommandSpec().usageMessage().footerHeading("Examples:%n");
        for (CommandLine command : program.getSubcommands().values()) {
            String libraries =
                    command.getCommand() instanceof Comparison suite ? "Libraries: " + suite.offered() + ".%n" : "";
            command.getCommandSpec().usageMessage().footerHeading(libraries + "Examples:%n");
        }
        return program.setUsageHelpWidth(120)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setParameterExceptionHandler((error, all) -> {
                    CommandLine command = error.getCommandLine();
                    String name = command.getCommandSpec().qualifiedName();
                    command.getErr().println(name + ": " + reason(error) + " (see '" + name + " --help')");
                    return CommandLine.ExitCode.USAGE;
                });
    }

    private static String reason(CommandLine.ParameterException error) {
        Set<String> suites = error.getCommandLine().getSubcommands().keySet();
        return suites.isEmpty()
                ? String.valueOf(error.getMessage())
                : "name one of the suites " + String.join(", ", suites);
    }
}
