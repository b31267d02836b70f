package dev.grapevine.cli.output;

import java.io.File;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Interleaves lines on stdout with a progress bar on stderr, which may share one terminal. */
final class Screen {
    private static final int DEFAULT_WIDTH = 80;
    private static final String CLEAR_LINE = "\r\u001b[K";

    private final PrintWriter out;
    private final PrintWriter err;
    private final boolean bar;
    private String currentBar = "";

    Screen(PrintWriter out, PrintWriter err, boolean bar) {
        this.out = out;
        this.err = err;
        this.bar = bar;
        // Do not leave a partial bar in front of the prompt after Ctrl-C.
        if (bar) Runtime.getRuntime().addShutdownHook(new Thread(() -> bar("")));
    }

    /** Returns whether file descriptor 1 (stdout) or 2 (stderr) is a terminal. */
    static boolean isTerminal(int descriptor) {
        try {
            // System.console() only tells whether both stdin and stdout are terminals.
            Path target = Files.readSymbolicLink(Path.of("/proc/self/fd/" + descriptor));
            return target.startsWith("/dev/pts") || target.toString().startsWith("/dev/tty");
        } catch (IOException | InvalidPathException | UnsupportedOperationException e) {
            return System.console() != null;
        }
    }

    boolean hasBar() {
        return bar;
    }

    /** Returns the terminal's width in columns, or {@value #DEFAULT_WIDTH} if unknown. */
    static int width() {
        try {
            Process stty = new ProcessBuilder("stty", "size")
                    .redirectInput(new File("/dev/tty"))
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            if (!stty.waitFor(1, TimeUnit.SECONDS)) {
                stty.destroyForcibly();
                return DEFAULT_WIDTH;
            }
            String[] rowsAndColumns = new String(stty.getInputStream().readAllBytes(), StandardCharsets.US_ASCII)
                    .strip()
                    .split(" ");
            int columns = rowsAndColumns.length == 2 ? Integer.parseInt(rowsAndColumns[1]) : 0;
            return columns > 0 ? columns : DEFAULT_WIDTH;
        } catch (IOException | NumberFormatException e) {
            return DEFAULT_WIDTH;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return DEFAULT_WIDTH;
        }
    }

    synchronized void line(String text) {
        if (bar && !currentBar.isEmpty()) {
            err.print(CLEAR_LINE);
            err.flush();
        }
        out.println(text);
        out.flush();
        if (bar && !currentBar.isEmpty()) {
            err.print(currentBar);
            err.flush();
        }
    }

    /** Prints a line on stderr, which must have no bar. */
    synchronized void errorLine(String text) {
        err.println(text);
        err.flush();
    }

    /** Replaces the progress bar; an empty string removes it. */
    synchronized void bar(String text) {
        if (!bar) return;
        currentBar = text;
        err.print(CLEAR_LINE + text);
        err.flush();
    }
}
