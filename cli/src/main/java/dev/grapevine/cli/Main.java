package dev.grapevine.cli;

import dev.grapevine.cli.agent.AgentCommand;
import dev.grapevine.cli.demo.DemoCommand;
import dev.grapevine.cli.inspect.InspectCommand;
import dev.grapevine.cli.inspect.MembersCommand;
import dev.grapevine.cli.inspect.TopCommand;
import dev.grapevine.cli.inspect.WatchCommand;
import dev.grapevine.cli.inspect.WhyCommand;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.replay.ReplayCommand;
import dev.grapevine.cli.sim.AdviseCommand;
import dev.grapevine.cli.sim.ScenarioOptions;
import dev.grapevine.core.GossipMode;
import dev.grapevine.core.Version;
import dev.grapevine.serf.agent.SerfMain;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Ansi.Style;
import picocli.CommandLine.Help.ColorScheme;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;

/**
 * The {@code grapevine} program. Each command is a picocli {@link Command} in its own package, a
 * {@code Callable<Integer>} that returns an {@link ExitCode}. A command throws {@link ParameterException} for a wrong
 * command line; any other exception means that it failed. The user reads the message of either.
 */
@Command(
        name = "grapevine",
        description = "Gossip for the JVM: form clusters, watch them, simulate them.",
        mixinStandardHelpOptions = true,
        versionProvider = Main.VersionLine.class,
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            AgentCommand.class,
            MembersCommand.class,
            WhyCommand.class,
            TopCommand.class,
            WatchCommand.class,
            InspectCommand.class,
            KeygenCommand.class,
            SerfCommand.class,
            DemoCommand.class,
            SimCommand.class,
            AdviseCommand.class,
            ReplayCommand.class
        },
        footer = {
            "  # Real nodes in this process, and a rumor that spreads",
            "  grapevine demo",
            "  # The members that a running node knows",
            "  grapevine members --at 127.0.0.1",
            "  # The options of a command, with examples",
            "  grapevine agent --help"
        })
public final class Main {
    private Main() {}

    /** Prints the version, and the Java that runs it, for {@code grapevine --version}. */
    static final class VersionLine implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {
                "grapevine " + Version.current() + " on Java " + Runtime.version() + " ("
                        + System.getProperty("os.name") + ", " + System.getProperty("os.arch") + ")"
            };
        }
    }

    /**
     * Runs the program and ends the process with its exit code.
     *
     * @param args the command line
     */
    public static void main(String[] args) {
        // serf reads its command line as Go programs do, so picocli only lists it.
        if (args.length > 0 && args[0].equals(SerfCommand.NAME)) {
            SerfMain.main(List.of(args).subList(1, args.length).toArray(String[]::new));
            return;
        }
        PrintWriter out = new PrintWriter(System.out, true, charsetOf("stdout.encoding"));
        PrintWriter err = new PrintWriter(System.err, true, charsetOf("stderr.encoding"));
        System.exit(run(out, err, args));
    }

    /**
     * Runs one command line within this process.
     *
     * @param out  where results go
     * @param err  where progress and errors go
     * @param args the command line
     * @return an {@link ExitCode}
     */
    public static int run(PrintWriter out, PrintWriter err, String... args) {
        return program().setOut(out).setErr(err).execute(args);
    }

    /** Returns the whole command tree, with converters and error handlers. */
    static CommandLine program() {
        ErrorReport errors = new ErrorReport();
        CommandLine program = new CommandLine(new Main());
        complete(program);
        Map<String, IHelpSectionRenderer> help = new HashMap<>(program.getHelpSectionMap());
        help.put(UsageMessageSpec.SECTION_KEY_FOOTER, Main::footer);
        // picocli's own yellow cannot be read on a light terminal.
        ColorScheme plain = new ColorScheme.Builder(Help.Ansi.AUTO)
                .commands(Style.bold)
                .options(Style.bold)
                .parameters(Style.italic)
                .optionParams(Style.italic)
                .build();
        return program.setHelpSectionMap(help)
                .setColorScheme(plain)
                .registerConverter(int.class, new Numbers.Whole())
                .registerConverter(Integer.class, new Numbers.Whole())
                .registerConverter(double.class, new Numbers.Share())
                .registerConverter(Duration.class, new Numbers.Time())
                .registerConverter(GossipMode.class, new DemoCommand.ExchangeConverter())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setParameterExceptionHandler(errors)
                .setExecutionExceptionHandler(errors);
    }

    /** Adds what all commands have in common. */
    private static void complete(CommandLine command) {
        command.getCommandSpec().versionProvider(new VersionLine());
        UsageMessageSpec help = command.getCommandSpec().usageMessage();
        if (help.exitCodeList().isEmpty())
            help.exitCodeList(UsageMessageSpec.keyValuesMap("0:done", "1:it failed", "2:wrong usage"));
        help.abbreviateSynopsis(true).exitCodeListHeading("%nExit codes:%n").footerHeading("%nExamples:%n");
        command.getSubcommands().values().forEach(Main::complete);
    }

    /** Prints examples without line breaks: picocli would break long ones, which users could then not copy. */
    private static String footer(Help help) {
        return Arrays.stream(help.commandSpec().usageMessage().footer())
                .map(line -> line.equals(ScenarioOptions.LIST) ? ScenarioOptions.list() : line + "\n")
                .collect(Collectors.joining());
    }

    private static Charset charsetOf(String property) {
        return Charset.forName(System.getProperty(property), Charset.defaultCharset());
    }
}
