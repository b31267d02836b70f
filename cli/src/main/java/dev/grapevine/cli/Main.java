package dev.grapevine.cli;

import dev.grapevine.cli.agent.AgentCommand;
import dev.grapevine.cli.demo.DemoCommand;
import dev.grapevine.cli.doctor.DoctorCommand;
import dev.grapevine.cli.inspect.InspectCommand;
import dev.grapevine.cli.manage.ForceLeaveCommand;
import dev.grapevine.cli.manage.HealthCommand;
import dev.grapevine.cli.manage.JobsCommand;
import dev.grapevine.cli.manage.KeyringCommand;
import dev.grapevine.cli.manage.LimitsCommand;
import dev.grapevine.cli.manage.LocksCommand;
import dev.grapevine.cli.manage.MembersCommand;
import dev.grapevine.cli.manage.RingsCommand;
import dev.grapevine.cli.manage.ServicesCommand;
import dev.grapevine.cli.manage.StateCommand;
import dev.grapevine.cli.manage.TopCommand;
import dev.grapevine.cli.manage.TopicsCommand;
import dev.grapevine.cli.manage.UiCommand;
import dev.grapevine.cli.manage.WatchCommand;
import dev.grapevine.cli.manage.WhyCommand;
import dev.grapevine.cli.output.Logging;
import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.replay.ReplayCommand;
import dev.grapevine.cli.sim.AdviseCommand;
import dev.grapevine.cli.sim.ScenarioOptions;
import dev.grapevine.core.GossipMode;
import dev.grapevine.internal.Version;
import dev.grapevine.serf.agent.SerfMain;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Ansi.Style;
import picocli.CommandLine.Help.ColorScheme;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;

/**
 * The {@code grapevine} program. Each command is a picocli {@link Command} and a {@code Callable<Integer>} that returns
 * an {@link ExitCode}. A command throws {@link ParameterException} for a usage error; any other exception means that it
 * failed. The message of either is shown to the user.
 */
@Command(
        name = "grapevine",
        description = "Gossip for the JVM: run, inspect and simulate clusters.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            AgentCommand.class,
            UiCommand.class,
            MembersCommand.class,
            HealthCommand.class,
            WhyCommand.class,
            RingsCommand.class,
            StateCommand.class,
            TopicsCommand.class,
            ServicesCommand.class,
            JobsCommand.class,
            LocksCommand.class,
            LimitsCommand.class,
            ForceLeaveCommand.class,
            TopCommand.class,
            WatchCommand.class,
            DoctorCommand.class,
            InspectCommand.class,
            KeygenCommand.class,
            KeyringCommand.class,
            TlsCommand.class,
            SerfCommand.class,
            DemoCommand.class,
            SimCommand.class,
            AdviseCommand.class,
            ReplayCommand.class
        },
        footer = {
            "  # Spread a rumor among real nodes in this process",
            "  grapevine demo",
            "  # List the nodes that a running node knows",
            "  grapevine members --addr 127.0.0.1",
            "  # Show a command's options and examples",
            "  grapevine agent --help"
        })
public final class Main {
    private Main() {}

    /** Provides Grapevine's and Java's versions for {@code --version}. */
    static final class VersionProvider implements IVersionProvider {
        @Override
        public String[] getVersion() {
            return new String[] {
                "grapevine " + Version.current() + " on Java " + Runtime.version() + " ("
                        + System.getProperty("os.name") + ", " + System.getProperty("os.arch") + ")"
            };
        }
    }

    /** Runs the command line and exits the process with its exit code. */
    public static void main(String[] args) {
        Logging.forCommand();
        System.exit(run(stdout(), stderr(), args));
    }

    /** Like {@link #main}, for a command that is a program of its own, such as a study in {@code bench}. */
    public static void runAndExit(Callable<Integer> command, String... args) {
        Logging.forCommand();
        System.exit(runCommand(command, stdout(), stderr(), args));
    }

    /** Like {@link #run}, for a command that is a program of its own. */
    public static int runCommand(Callable<Integer> command, PrintWriter out, PrintWriter err, String... args) {
        return configure(new CommandLine(command)).setOut(out).setErr(err).execute(args);
    }

    /**
     * Runs one command line in this process.
     *
     * @param out receives results
     * @param err receives progress and errors
     * @return an {@link ExitCode}
     */
    public static int run(PrintWriter out, PrintWriter err, String... args) {
        // serf parses its flags as Go does, so picocli only lists it in the help.
        if (args.length > 0 && args[0].equals(SerfCommand.NAME))
            return SerfMain.run(out, err, System.getenv(), List.of(args).subList(1, args.length));
        return programFor(args).setOut(out).setErr(err).execute(args);
    }

    /** Leaves out the commands that the arguments cannot reach, since building all takes a third of a second. */
    private static CommandLine programFor(String[] args) {
        Command root = Main.class.getAnnotation(Command.class);
        for (Class<?> command : root.subcommands())
            if (args.length > 0 && command.getAnnotation(Command.class).name().equals(args[0]))
                return configure(new CommandLine(CommandSpec.create().name(root.name()))
                        .addSubcommand(new CommandLine(command))); // only this applies its model transformer
        return program();
    }

    /** Returns the whole command tree, with converters and error handlers. */
    static CommandLine program() {
        return configure(new CommandLine(new Main()));
    }

    private static CommandLine configure(CommandLine program) {
        ErrorHandler errors = new ErrorHandler();
        configureHelp(program);
        Map<String, IHelpSectionRenderer> help = new HashMap<>(program.getHelpSectionMap());
        help.put(UsageMessageSpec.SECTION_KEY_FOOTER, Main::footer);
        // picocli's default yellow is unreadable on a light terminal.
        ColorScheme colorScheme = new ColorScheme.Builder(Help.Ansi.AUTO)
                .commands(Style.bold)
                .options(Style.bold)
                .parameters(Style.italic)
                .optionParams(Style.italic)
                .build();
        return program.setHelpSectionMap(help)
                .setColorScheme(colorScheme)
                .registerConverter(int.class, new Numbers.IntegerConverter())
                .registerConverter(Integer.class, new Numbers.IntegerConverter())
                .registerConverter(double.class, new Numbers.FractionConverter())
                .registerConverter(Duration.class, new Numbers.DurationConverter())
                .registerConverter(GossipMode.class, new DemoCommand.ExchangeConverter())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setExpandAtFiles(false) // a key or a value may begin with @
                .setParameterExceptionHandler(errors)
                .setExecutionExceptionHandler(errors);
    }

    /** Applies the shared help settings to a command and its subcommands. */
    private static void configureHelp(CommandLine command) {
        command.getCommandSpec().versionProvider(new VersionProvider()).mixinStandardHelpOptions(true);
        UsageMessageSpec help = command.getCommandSpec().usageMessage();
        if (help.exitCodeList().isEmpty())
            help.exitCodeList(UsageMessageSpec.keyValuesMap("0:success", "1:failure", "2:usage error"));
        help.abbreviateSynopsis(true).exitCodeListHeading("%nExit codes:%n").footerHeading("%nExamples:%n");
        command.getSubcommands().values().forEach(Main::configureHelp);
    }

    /** Renders the examples without wrapping, so that they can be copied. */
    private static String footer(Help help) {
        return Arrays.stream(help.commandSpec().usageMessage().footer())
                .map(line -> line.equals(ScenarioOptions.LIST) ? ScenarioOptions.list() : line + "\n")
                .collect(Collectors.joining());
    }

    private static PrintWriter stdout() {
        return new PrintWriter(System.out, true, charsetOf("stdout.encoding"));
    }

    private static PrintWriter stderr() {
        return new PrintWriter(System.err, true, charsetOf("stderr.encoding"));
    }

    private static Charset charsetOf(String property) {
        return Charset.forName(System.getProperty(property), Charset.defaultCharset());
    }
}
