package dev.grapevine.cli.output;

import dev.grapevine.cli.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetSocketAddress;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/** The options that all commands share, and the methods that show progress and results. */
public class Output {
    private static final String PAINT =
            "\u001b\\[(?:[012]|38;5;(?:28|130|196))m"; // what paint() writes; others can hide text

    @Spec(Spec.Target.MIXEE)
    private @Nullable CommandSpec spec;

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

    /** The same with a seed, for commands that use random numbers. */
    public static final class Seeded extends Output {
        private static final int SEEDS = 1_000_000; // short enough to type again

        @Option(
                names = "--seed",
                paramLabel = "N",
                description =
                        "Seed of the random generators. Simulations use 1 by default, demonstrations a random one.")
        private @Nullable Long seed;

        /** The seed that was given, else a random one. */
        public long seed() {
            return seed(new SecureRandom().nextInt(SEEDS));
        }

        /** The seed that was given, else {@code otherwise}. */
        public long seed(long otherwise) {
            return seed == null ? otherwise : seed;
        }
    }

    /** Checked before any long work begins. */
    @Option(names = "--report", paramLabel = "FILE", description = "Also write an HTML page that needs no network.")
    final void report(@Nullable Path file) {
        report = file;
        if (file != null) checkFile("--report", file);
    }

    /** Refuses a file that cannot be written. */
    public final void checkFile(String option, Path file) {
        Path folder = file.toAbsolutePath().getParent();
        String wrong = Files.isDirectory(file)
                ? "it is a directory"
                : folder == null || !Files.isDirectory(folder)
                        ? "there is no directory " + folder
                        : !Files.isWritable(Files.exists(file) ? file : folder) ? "permission denied" : null;
        if (wrong != null) throw wrong(option + ": " + file + " cannot be written: " + wrong);
    }

    /** Refuses a directory that cannot be created or written to. Null means no directory. */
    public void checkDirectory(String option, @Nullable Path directory) {
        if (directory == null) return;
        try {
            Files.createDirectories(directory);
            Files.delete(Files.createTempFile(directory, ".try", null));
        } catch (IOException unusable) {
            String why = unusable instanceof AccessDeniedException
                    ? "permission denied"
                    : unusable instanceof FileAlreadyExistsException ? "it is a file" : unusable.getMessage();
            throw wrong(option + " " + directory + ": cannot write there (" + why + ")");
        }
    }

    /** Whether to print the result as a JSON document. */
    public boolean isJson() {
        return json;
    }

    /** Whether to write an HTML page. */
    public boolean isReported() {
        return report != null;
    }

    /** The error for a wrong command line. */
    public final ParameterException wrong(@Nullable String what) {
        return new ParameterException(Objects.requireNonNull(spec).commandLine(), String.valueOf(what));
    }

    /** Reads the address of another program: {@code host}, {@code host:port} or {@code [v6]:port}. */
    public InetSocketAddress address(String text, int defaultPort) {
        int colon = text.lastIndexOf(':');
        // Several colons without brackets are an IPv6 address, which has no port.
        boolean hasPort = text.startsWith("[") ? colon > text.indexOf(']') : colon >= 0 && text.indexOf(':') == colon;
        String host = hasPort ? text.substring(0, colon) : text;
        try {
            InetSocketAddress address =
                    new InetSocketAddress(host, hasPort ? Integer.parseInt(text.substring(colon + 1)) : defaultPort);
            if (!host.isEmpty() && !address.isUnresolved()) return address;
        } catch (IllegalArgumentException noPort) {
            throw wrong(text + " is no address like 10.0.0.5:" + defaultPort);
        }
        throw wrong("unknown host '" + host + "'");
    }

    /** Refuses a number that is out of range. */
    public void within(String option, double value, double least, double most) {
        if (!(value >= least && value <= most))
            throw wrong(option + " must be within " + plain(least) + " to " + plain(most) + ", not " + plain(value));
    }

    private static String plain(double value) {
        return value == Math.rint(value) ? String.valueOf((long) value) : String.valueOf(value);
    }

    /** The result of {@code settings}. An argument that it refuses counts as a wrong command line. */
    public <T> T checked(Supplier<T> settings) {
        try {
            return settings.get();
        } catch (IllegalArgumentException refused) {
            throw wrong(refused.getMessage());
        }
    }

    /** Prints a line at once: on standard output, or on standard error if a JSON document follows. */
    public void printLine(String line) {
        screen().line(colored(line));
    }

    /** Prints a line on standard error. */
    public void complain(String line) {
        Objects.requireNonNull(spec).commandLine().getErr().println(harmless(line));
    }

    /** Clears the terminal, if the result goes to one. */
    public void clear() {
        if (json || !Screen.isTerminal(1)) return;
        Objects.requireNonNull(spec).commandLine().getOut().print("\u001b[H\u001b[J");
    }

    /** A progress bar if standard error is a terminal. */
    public Progress progress(String task, long most) {
        return new Progress(screen(), task, most);
    }

    /**
     * Shows a result in the forms that the user requested.
     *
     * @param result becomes the JSON document: a record, or anything else that Jackson prints
     * @param page the same for people
     * @param good whether the command succeeded
     * @return the command's exit code
     */
    public int show(Object result, Page page, boolean good) throws IOException {
        print(result, page);
        if (report != null) writeReport(page.html());
        return good ? ExitCode.DONE : ExitCode.FAILED;
    }

    /** Writes the page that the user requested; see {@link #isReported}. */
    public void writeReport(String html) throws IOException {
        Files.writeString(Objects.requireNonNull(report), html);
    }

    /** Prints a result as a JSON document, or its page as text. */
    public void print(Object result, Page page) {
        PrintWriter out = Objects.requireNonNull(spec).commandLine().getOut();
        if (json) out.println(document(result));
        else out.print(colored(page.text()));
        out.flush();
    }

    /** JSON may hold the upper control characters as they are, but some terminals obey these too. */
    private static String document(Object result) {
        String text = JsonMapper.builder()
                .enable(SerializationFeature.INDENT_OUTPUT)
                .build()
                .writeValueAsString(result);
        return Pattern.compile("[\\x80-\\x9f]")
                .matcher(text)
                .replaceAll(
                        found -> "\\\\u00" + Integer.toHexString(found.group().charAt(0)));
    }

    private synchronized Screen screen() {
        if (screen == null) {
            PrintWriter out = Objects.requireNonNull(spec).commandLine().getOut();
            PrintWriter err = spec.commandLine().getErr();
            screen = new Screen(json ? err : out, err, Screen.isTerminal(2));
        }
        return screen;
    }

    private String colored(String text) {
        boolean colors = !noColor && System.getenv("NO_COLOR") == null && Screen.isTerminal(1);
        return colors ? harmless(text) : harmless(text).replaceAll(PAINT, "");
    }

    /** Others choose their names, tags and error messages: these may have our colors in a terminal, and no more. */
    public static String harmless(String text) {
        return text.replaceAll("(?!" + PAINT + ")[\\p{Cc}&&[^\n\t]]", "?");
    }

    // The basic green is pale on white, and the basic red dim on black. These three of the 256 colors read well on
    // both.
    public static String good(String text) {
        return paint("38;5;28", text);
    }

    public static String bad(String text) {
        return paint("38;5;196", text);
    }

    /** The status of a member, in the color that it has on pages. Other words stay as they are. */
    public static String status(String word) {
        return switch (word) {
            case "alive" -> good(word);
            case "suspect", "suspected" -> paint("38;5;130", word);
            case "failed" -> bad(word);
            case "left" -> faint(word);
            default -> word;
        };
    }

    public static String strong(String text) {
        return paint("1", text);
    }

    public static String faint(String text) {
        return paint("2", text);
    }

    private static String paint(String code, String text) {
        return "\u001b[" + code + "m" + text + "\u001b[0m";
    }
}
