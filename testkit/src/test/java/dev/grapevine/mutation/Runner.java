package dev.grapevine.mutation;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/**
 * Runs the tests against the instrumented classes, and appends what it finds to a journal, from which a later run resumes.
 * Arguments: the work directory, and the minutes after which no further test is started.
 *
 * <p>Time limits are in CPU time, so that other load on the machine kills no mutant.
 */
final class Runner {
    private static final double FAST_SECONDS = 0.1;
    private static final int ROUNDS_OF_ADDED_TESTS = 16;

    private enum Outcome {
        PASSED,
        FAILED,
        TIMED_OUT
    }

    private record Result(Outcome outcome, List<Integer> reached, double seconds) {}

    private final Launcher launcher = LauncherFactory.create();
    private final PrintStream progress = System.err;
    private final Path journal;
    private final List<Mutant> mutants;
    /** The journal's lines, without their details. */
    private final Set<String> known = new HashSet<>();

    private Runner(Path work) throws IOException {
        journal = work.resolve("journal.tsv");
        mutants = Files.readAllLines(work.resolve("mutants.tsv")).stream()
                .map(Mutant::parse)
                .toList();
        for (String line : Files.readAllLines(journal)) {
            String[] cells = line.split("\t", -1);
            known.add(cells[0] + cells[1]);
        }
    }

    public static void main(String[] args) throws Exception {
        Path work = Path.of(args[0]);
        long deadline =
                System.nanoTime() + Duration.ofMinutes(Long.parseLong(args[1])).toNanos();
        var runner = new Runner(work);
        Thread.currentThread().setUncaughtExceptionHandler((thread, error) -> error.printStackTrace(runner.progress));
        System.setOut(new PrintStream(OutputStream.nullOutputStream(), false, UTF_8));
        System.setErr(System.out);
        List<TestCase> tests = TestCase.of(initializeClasses(work), work.resolve("reports"));
        Files.write(
                work.resolve("tests.txt"), tests.stream().map(TestCase::name).toList());
        for (TestCase test : tests) {
            if (!test.forSurvivors() && System.nanoTime() - deadline < 0) {
                runner.examine(test, 0);
            }
        }
        // One live mutant can hide another, so fast tests run again with a random half.
        for (TestCase test : tests) {
            if (!test.forSurvivors() && test.seconds() * Math.max(1, test.invocation()) < FAST_SECONDS) {
                runner.examine(test, 1);
            }
        }
        for (TestCase test : tests) {
            for (int round = 0; test.forSurvivors() && round < ROUNDS_OF_ADDED_TESTS; round++) {
                runner.examine(test, round);
            }
        }
        System.exit(0);
    }

    /** Runs all static initializers with the mutants off: one that fails would fail every later test. */
    private static List<Class<?>> initializeClasses(Path work) throws IOException, ClassNotFoundException {
        List<Class<?>> classes = new ArrayList<>();
        for (Path directory : List.of(work.resolve("core"), work.resolve("other"))) {
            for (Path file : Schemata.classFiles(directory)) {
                String name = directory
                        .relativize(file)
                        .toString()
                        .replace(File.separatorChar, '.')
                        .replaceAll("\\.class$", "");
                if (!name.matches(".*(IT|FuzzTest)(\\$.*)?")) {
                    classes.add(Class.forName(name));
                }
            }
        }
        return classes;
    }

    /** Runs a test against all live mutants in round 0, and against a random half of them in later rounds. */
    private void examine(TestCase test, int round) throws IOException, InterruptedException {
        String step = round == 0 ? test.name() : test.name() + " round " + round;
        if (known.contains("ran" + step) && !test.forSurvivors()) {
            return;
        }
        var random = new SplittableRandom(step.hashCode());
        List<Integer> alive = IntStream.range(0, mutants.size())
                .filter(number -> round == 0 || random.nextBoolean())
                .filter(number -> !known.contains("killed" + mutants.get(number).id()))
                .boxed()
                .toList();
        Result result = run(test, alive, 3 * test.seconds() + 1);
        if (result.outcome() != Outcome.PASSED) {
            Result baseline = run(test, List.of(), 10 * test.seconds() + 60);
            if (baseline.outcome() != Outcome.PASSED) {
                record("unusable", test.name(), "");
                progress.println("fails without a mutant: " + test.name());
                return;
            }
            bisect(test, alive, result, baseline.seconds());
            progress.printf("bisected %d mutants with %s%n", alive.size(), step);
        }
        record("ran", step, "");
    }

    /** Finds the mutants of a group that make the test fail on their own, given the result of the whole group. */
    private void bisect(TestCase test, List<Integer> group, Result result, double baseline)
            throws IOException, InterruptedException {
        List<Integer> reached = result.reached();
        if (result.outcome() == Outcome.PASSED) {
            return;
        }
        if (reached.size() == 1) {
            Outcome outcome = result.outcome() == Outcome.FAILED
                    ? Outcome.FAILED
                    : run(test, reached, 10 * baseline + 2).outcome();
            if (outcome != Outcome.PASSED) {
                String how = test.forSurvivors() ? "ADDED" : outcome.name();
                record("killed", mutants.get(reached.getFirst()).id(), how + "\t" + test.name());
            }
        }
        // The failure may have ended the test before it reached the others.
        List<Integer> suspects = reached.isEmpty() ? List.of() : reached.subList(reached.size() / 2, reached.size());
        List<Integer> others =
                group.stream().filter(number -> !suspects.contains(number)).toList();
        if (reached.size() > 1) {
            bisect(test, suspects, run(test, suspects, 3 * baseline + 0.3), baseline);
        }
        if (!others.isEmpty() && !reached.isEmpty()) {
            bisect(test, others, run(test, others, 3 * baseline + 0.3), baseline);
        }
    }

    private Result run(TestCase test, List<Integer> group, double limitSeconds)
            throws IOException, InterruptedException {
        Switches.enabled = new boolean[mutants.size()];
        Switches.reached = new boolean[mutants.size()];
        Switches.aborted = false;
        group.forEach(number -> Switches.enabled[number] = true);
        var passed = new AtomicBoolean();
        Map<Long, Long> before = cpuNanosByThread();
        Map<Long, Long> used = new HashMap<>(); // remembers threads that have ended
        Thread thread = Thread.ofPlatform().daemon().start(() -> {
            var listener = new SummaryGeneratingListener();
            launcher.execute(
                    LauncherDiscoveryRequestBuilder.request()
                            .selectors(test.selector())
                            .build(),
                    listener);
            passed.set(listener.getSummary().getTotalFailureCount() == 0);
        });
        long started = System.nanoTime();
        double seconds = 0;
        while (!thread.join(Duration.ofMillis(50))) {
            cpuNanosByThread().forEach((id, nanos) -> used.merge(id, nanos - before.getOrDefault(id, 0L), Math::max));
            seconds = used.values().stream().mapToLong(Long::longValue).sum() / 1e9;
            boolean blocked = (System.nanoTime() - started) / 1e9 > 20 * limitSeconds + 30;
            if (seconds > limitSeconds || blocked) {
                Switches.aborted = true;
                thread.interrupt();
            }
        }
        List<Integer> reached =
                group.stream().filter(number -> Switches.reached[number]).toList();
        for (int number : reached) {
            record("reached", mutants.get(number).id(), "");
        }
        return new Result(
                Switches.aborted ? Outcome.TIMED_OUT : passed.get() ? Outcome.PASSED : Outcome.FAILED,
                reached,
                seconds);
    }

    /** Counts all Java threads, since a simulated cluster runs on several, but not the JIT compiler and the collector. */
    private static Map<Long, Long> cpuNanosByThread() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        Map<Long, Long> nanos = new HashMap<>();
        for (long id : threads.getAllThreadIds()) {
            nanos.put(id, Math.max(0, threads.getThreadCpuTime(id)));
        }
        return nanos;
    }

    private void record(String kind, String subject, String details) throws IOException {
        if (known.add(kind + subject)) {
            Files.writeString(journal, String.join("\t", kind, subject, details) + "\n", CREATE, APPEND);
        }
    }
}
