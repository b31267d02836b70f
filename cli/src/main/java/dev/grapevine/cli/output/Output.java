package dev.grapevine.cli.output;

import dev.grapevine.cli.ExitCode;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.HostPort;
import dev.grapevine.runtime.NetAddresses;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** The output options that all commands share, with methods to validate arguments and print progress and results. */
public class Output {
    private static final String COLOR_CODES =
            "\u001b\\[(?:[012]|38;5;(?:28|130|196))m"; // the codes that paint() writes; others could hide text

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec = CommandSpec.create();

    @Option(names = "--json", description = "Print one JSON document instead of text.")
    private boolean json;

    @Option(names = "--no-color", description = "Print no colors, even on a terminal.")
    private boolean noColor;

    private @Nullable Path report;
    private @Nullable Screen screen;

    /** Removes {@code --report} from a command that has no result to report. */
    public static final class WithoutReport implements IModelTransformer {
        @Override
        public CommandSpec transform(CommandSpec command) {
            return command.remove(command.findOption("--report"));
        }
    }

    /** Adds {@code --seed}, for commands that use randomness. */
    public static final class Seeded extends Output {
        private static final int SEED_BOUND = 1_000_000; // short enough to retype

        @Option(
                names = "--seed",
                paramLabel = "N",
                description = "Seed of the random generators. Simulations use 1 by default, the demo a random one.")
        private @Nullable Long seed;

        /** Returns {@code --seed}, or a random seed if it is absent. */
        public long seed() {
            return seed(new SecureRandom().nextInt(SEED_BOUND));
        }

        /** Returns {@code --seed}, or {@code defaultSeed} if it is absent. */
        public long seed(long defaultSeed) {
            return seed == null ? defaultSeed : seed;
        }
    }

    /** Validates the file at parse time, before any long work starts. */
    @Option(names = "--report", paramLabel = "FILE", description = "Also write a self-contained HTML report.")
    final void report(@Nullable Path file) {
        report = file;
        if (file != null) checkFile("--report", file);
    }

    /** Throws a usage error if the file cannot be written. */
    public final void checkFile(String option, Path file) {
        Path parent = file.toAbsolutePath().getParent();
        String reason = Files.isDirectory(file)
                ? "it is a directory"
                : parent == null || !Files.isDirectory(parent)
                        ? "there is no directory " + parent
                        : !Files.isWritable(Files.exists(file) ? file : parent) ? "permission denied" : null;
        if (reason != null) throw usageError(option + ": " + file + " cannot be written: " + reason);
    }

    /** Throws a usage error if the directory cannot be created or written to. Accepts null. */
    public void checkDirectory(String option, @Nullable Path directory) {
        if (directory == null) return;
        try {
            Files.createDirectories(directory);
            Files.delete(Files.createTempFile(directory, ".try", null));
        } catch (IOException e) {
            String reason = e instanceof AccessDeniedException
                    ? "permission denied"
                    : e instanceof FileAlreadyExistsException ? "it is a file" : e.getMessage();
            throw usageError(option + " " + directory + ": cannot write there (" + reason + ")");
        }
    }

    public boolean isJson() {
        return json;
    }

    /** Returns whether {@code --report} was given. */
    public boolean hasReport() {
        return report != null;
    }

    /** Returns the exception for an invalid command line. */
    public final ParameterException usageError(@Nullable String message) {
        return new ParameterException(spec.commandLine(), String.valueOf(message));
    }

    /** Parses and resolves {@code host}, {@code host:port} or {@code [v6]:port}. */
    public InetSocketAddress address(String text, int defaultPort) {
        return validated(() -> HostPort.resolve(text, defaultPort));
    }

    /** Like {@link #address}, as the address of a node. */
    public Address nodeAddress(String text, int defaultPort) {
        return NetAddresses.address(address(text, defaultPort));
    }

    /** Throws a usage error if the value is outside the inclusive range. */
    public void checkRange(String option, double value, double min, double max) {
        if (!(value >= min && value <= max))
            throw usageError(option + " must be within " + formatBound(min) + " to " + formatBound(max) + ", not "
                    + formatBound(value));
    }

    private static String formatBound(double value) {
        return value == Math.rint(value) ? String.valueOf((long) value) : String.valueOf(value);
    }

    /** A step that throws an {@link IllegalArgumentException} for an invalid argument of the user. */
    public interface Step<T, E extends Exception> {
        T get() throws E;
    }

    /** Calls {@code action}, turning an {@link IllegalArgumentException} into a usage error. */
    public <T, E extends Exception> T validated(Step<T, E> action) throws E {
        try {
            return action.get();
        } catch (IllegalArgumentException e) {
            throw usageError(e.getMessage());
        }
    }

    /** Prints a line immediately: on stdout, or on stderr with {@code --json}. */
    public void printLine(String line) {
        screen().line(colored(line));
    }

    /** Prints a line on stderr. */
    public void printError(String line) {
        spec.commandLine().getErr().println(sanitize(line));
    }

    /** Returns whether a person can be asked: stdin and stderr are terminals. */
    public static boolean isInteractive() {
        return Screen.isTerminal(0) && Screen.isTerminal(2);
    }

    /** Clears the screen if stdout is a terminal. */
    public void clear() {
        if (json || !Screen.isTerminal(1)) return;
        spec.commandLine().getOut().print("\u001b[H\u001b[J");
    }

    /** Returns a progress bar, which is visible only if stderr is a terminal. */
    public Progress progress(String task, long max) {
        return new Progress(screen(), task, max);
    }

    /**
     * Prints a result, and writes the HTML report if one was requested.
     *
     * @param result serialized by Jackson for {@code --json}
     * @param page the human-readable form
     * @param success whether the command succeeded
     * @return the command's exit code
     */
    public int show(Object result, Page page, boolean success) throws IOException {
        print(result, page);
        if (report != null) writeReport(page.html());
        return success ? ExitCode.OK : ExitCode.FAILED;
    }

    /** Writes the file of {@code --report}; see {@link #hasReport}. */
    public void writeReport(String html) throws IOException {
        Files.writeString(Objects.requireNonNull(report), html);
    }

    /** Prints the result as JSON, or the page as text. */
    public void print(Object result, Page page) {
        PrintWriter out = spec.commandLine().getOut();
        if (json) out.println(toJson(result));
        else out.print(colored(page.text()));
        out.flush();
    }

    /**
     * Serializes a result. C1 control characters are legal in JSON, but are escaped since some terminals interpret
     * them.
     */
    private static String toJson(Object result) {
        String text = JsonMapper.builder()
                .enable(SerializationFeature.INDENT_OUTPUT)
                .build()
                .writeValueAsString(result);
        return Pattern.compile("[\\x80-\\x9f]")
                .matcher(text)
                .replaceAll(
                        match -> "\\\\u00" + Integer.toHexString(match.group().charAt(0)));
    }

    private synchronized Screen screen() {
        if (screen == null) {
            PrintWriter out = spec.commandLine().getOut();
            PrintWriter err = spec.commandLine().getErr();
            screen = new Screen(json ? err : out, err, Screen.isTerminal(2));
        }
        return screen;
    }

    private String colored(String text) {
        boolean colors = !noColor && System.getenv("NO_COLOR") == null && Screen.isTerminal(1);
        return colors ? sanitize(text) : sanitize(text).replaceAll(COLOR_CODES, "");
    }

    /**
     * Replaces control characters other than our own color codes, since names, tags and errors come from untrusted
     * peers.
     */
    public static String sanitize(String text) {
        return text.replaceAll("(?!" + COLOR_CODES + ")[\\p{Cc}&&[^\n\t]]", "?");
    }

    // The basic green is pale on white, and the basic red dim on black. These 256-color codes are readable on both.
    public static String green(String text) {
        return paint("38;5;28", text);
    }

    public static String red(String text) {
        return paint("38;5;196", text);
    }

    /** Colors a member status as the dashboard does. Returns other strings unchanged. */
    public static String status(String status) {
        return switch (status) {
            case "alive" -> green(status);
            case "suspect", "suspected" -> paint("38;5;130", status);
            case "failed" -> red(status);
            case "left", "shut down" -> faint(status);
            default -> status;
        };
    }

    public static String bold(String text) {
        return paint("1", text);
    }

    public static String faint(String text) {
        return paint("2", text);
    }

    private static String paint(String code, String text) {
        return "\u001b[" + code + "m" + text + "\u001b[0m";
    }
}
