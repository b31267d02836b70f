package dev.grapevine.bench;

import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.runner.NoBenchmarksException;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.CommandLineOptionException;
import org.openjdk.jmh.runner.options.CommandLineOptions;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code bench/run micro}. JMH has its own warm-up, repetitions and tables. */
@Command(
        name = "micro",
        description = "Time and allocation of single operations, such as decoding a packet, with JMH.",
        footer = {"  bench/run micro Codec", "  bench/run micro Envelope -- -f 1 -wi 2 -i 3"})
final class MicroCommand implements Callable<Integer> {
    @Parameters(
            paramLabel = "PATTERN",
            description = "Which benchmarks to run; by default all. JMH's options follow after --.")
    private List<String> arguments = List.of();

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() throws RunnerException {
        CommandLine command = Objects.requireNonNull(spec).commandLine();
        try {
            CommandLineOptions given = new CommandLineOptions(arguments.toArray(String[]::new));
            new Runner(new OptionsBuilder()
                            .parent(given)
                            .addProfiler(GCProfiler.class)
                            .build())
                    .run();
            return 0;
        } catch (CommandLineOptionException e) {
            throw new CommandLine.ParameterException(command, e.getMessage(), e);
        } catch (NoBenchmarksException e) {
            throw new CommandLine.ParameterException(command, "no benchmark matches", e);
        }
    }
}
