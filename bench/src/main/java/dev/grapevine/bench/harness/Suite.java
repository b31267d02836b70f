package dev.grapevine.bench.harness;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.results.ResultFile;
import dev.grapevine.bench.results.Setup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** A subcommand of {@code bench/run}. Its working directory is the root of the repository. */
@Command(sortOptions = false, showDefaultValues = true)
public abstract class Suite implements Callable<Integer> {
    @Option(
            names = "--publish",
            description =
                    "Record the results in results/performance, and update the pages that show them. Otherwise they go to bench/target/results, where the logs are.")
    private boolean publishes;

    @Option(names = "--json", description = "Print the results as JSON.")
    private boolean printsJson;

    @Option(
            names = "--jvm-option",
            paramLabel = "OPTION",
            description = "For the measured JVMs, such as a profiler; %%i is the name of the process.",
            showDefaultValue = CommandLine.Help.Visibility.NEVER)
    private List<String> jvmOptions = List.of();

    @Spec
    private @Nullable CommandSpec spec;

    private boolean hasPublished;
    private @Nullable ChildJvm sharedJvm;

    /** Checks the options with {@link #require}. */
    protected abstract void validate();

    /** Measures and reports. Returns false if something has failed. */
    protected abstract boolean run() throws IOException, InterruptedException;

    @Override
    public final Integer call() throws IOException, InterruptedException {
        require(!publishes || Files.exists(file().path()), "--publish does not apply: no page shows this suite");
        validate();
        boolean hasSucceeded = run();
        hasPublished = publishes;
        return hasSucceeded ? 0 : 1;
    }

    /** Returns whether the suite has run, and has recorded its results for the docs. */
    public final boolean hasPublished() {
        return hasPublished;
    }

    protected final boolean publishes() {
        return publishes;
    }

    /** Ends the command with a usage error unless the condition holds. */
    protected final void require(boolean condition, String message) {
        if (!condition) throw new CommandLine.ParameterException(spec().commandLine(), message);
    }

    protected final void requireRange(String option, long value, long min, long max) {
        require(
                value >= min && value <= max,
                option + " must be " + (max == Integer.MAX_VALUE ? "at least " + min : "from " + min + " to " + max));
    }

    protected final void requireAtLeast(String option, int value, int min) {
        requireRange(option, value, min, Integer.MAX_VALUE);
    }

    protected final Setup setup() throws IOException {
        return Setup.current(spec().root().commandLine().getParseResult().originalArgs());
    }

    /** Starts a JVM with the options that the libraries need, with these, and then with the user's. */
    protected final ChildJvm startJvm(String process, List<Library> libraries, List<String> options)
            throws IOException {
        List<String> all = new ArrayList<>();
        for (Library library : libraries) all.addAll(library.jvmOptions());
        all.addAll(options);
        for (String option : jvmOptions) all.add(option.replace("%i", process));
        return new ChildJvm(all, scratch().resolve(process + ".log"));
    }

    /** Returns the JVM that several measurements share, and starts it if it does not run. */
    protected final ChildJvm sharedJvm(List<Library> libraries, List<String> options) throws IOException {
        if (sharedJvm == null) sharedJvm = startJvm("all", libraries, options);
        return sharedJvm;
    }

    protected final void stopSharedJvm() {
        if (sharedJvm != null) sharedJvm.close();
        sharedJvm = null;
    }

    /** Returns the file for the results. */
    protected final ResultFile file() throws IOException {
        return new ResultFile(publishes ? ResultFile.PUBLISHED : scratch(), spec().name());
    }

    /** Returns the directory for the charts. Published ones are beside the page that shows them. */
    protected final Path charts() throws IOException {
        return publishes ? Path.of("docs/reference/performance") : scratch();
    }

    /** Prints this text, or with {@code --json} the file of the results. */
    protected final void print(String text) throws IOException {
        System.out.print(printsJson ? Files.readString(file().path()) : text);
        System.err.println("results are in " + file().directory());
    }

    private Path scratch() throws IOException {
        return Files.createDirectories(Path.of("bench/target/results", spec().name()));
    }

    private CommandSpec spec() {
        return Objects.requireNonNull(spec);
    }
}
