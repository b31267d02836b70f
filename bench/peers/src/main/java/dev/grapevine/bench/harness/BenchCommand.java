package dev.grapevine.bench.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** The options and the output that benchmarks have in common. The working directory is the root of the repository. */
@Command(sortOptions = false, showDefaultValues = true, usageHelpWidth = 110)
public abstract class BenchCommand implements Callable<Integer> {
    private static final JsonMapper JSON =
            JsonMapper.builder().enable(SerializationFeature.INDENT_OUTPUT).build();

    @Option(
            names = "--publish",
            description =
                    "Record the results in docs/reference/performance, and update the pages that show them. Otherwise they go to bench/peers/target, where the logs are.")
    protected boolean publishes;

    @Option(names = "--json", description = "Print the results as JSON.")
    private boolean printsJson;

    @Option(
            names = "--jvm-option",
            paramLabel = "OPTION",
            description = "For the measured JVMs, such as a profiler; %%i is the name of the process.",
            showDefaultValue = CommandLine.Help.Visibility.NEVER)
    private List<String> jvmOptions = List.of();

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help.")
    @SuppressWarnings("UnusedVariable") // picocli reads it
    private boolean wantsHelp;

    private final String name;
    private final List<String> arguments;

    protected BenchCommand(String name, String[] arguments) {
        this.name = name;
        this.arguments = List.of(arguments);
    }

    /** Returns the exit code: that of {@link #call}, or 2 on wrong usage. */
    protected final int execute() {
        return new CommandLine(this)
                .setCommandName("bench/" + name)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setParameterExceptionHandler((error, all) -> {
                    System.err.println(error.getMessage() + "; see bench/" + name + " --help");
                    return CommandLine.ExitCode.USAGE;
                })
                .execute(arguments.toArray(String[]::new));
    }

    protected final void require(boolean condition, String message) {
        if (!condition) throw new CommandLine.ParameterException(new CommandLine(this), message);
    }

    protected final Setup setup() throws IOException {
        return Setup.current("bench/" + name, arguments);
    }

    /** Starts a JVM with these heap options, and then the user's. */
    public final ChildJvm startJvm(String process, List<String> heap, Class<?> main, String... mainArguments)
            throws IOException {
        List<String> options =
                new ArrayList<>(List.of("-XX:+ExitOnOutOfMemoryError", "-Djava.net.preferIPv4Stack=true"));
        options.addAll(heap);
        for (String option : jvmOptions) options.add(option.replace("%i", process));
        return new ChildJvm(options, main, List.of(mainArguments), scratch().resolve(process + ".log"));
    }

    /** Returns where results and plots go. */
    protected final Path directory() throws IOException {
        return publishes ? Path.of("docs/reference/performance") : scratch();
    }

    private Path scratch() throws IOException {
        return Files.createDirectories(Path.of("bench/peers/target", name));
    }

    /** Stores the results as JSON, and prints that or the text. */
    protected final void report(Record results, String text) throws IOException {
        String json = JSON.writeValueAsString(results) + "\n";
        Files.writeString(directory().resolve(name + ".json"), json);
        System.out.print(printsJson ? json : text);
        System.err.println("results are in " + directory());
    }
}
