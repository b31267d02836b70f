package dev.grapevine.serf.agent;

import java.time.InstantSource;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;

/**
 * The agent's log, with lines like {@code 2026/11/23 04:35:34 [WARN] agent: text}. The last 512 lines of all levels are
 * buffered for monitors. Console output is held back until {@link #openGate}. Thread-safe.
 */
final class AgentLog {
    private static final int BUFFERED_LINES = 512;
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyy/MM/dd HH:mm:ss", Locale.ROOT).withZone(ZoneId.systemDefault());

    private record Line(LogLevel level, String text) {}

    private final InstantSource clock;
    private final Ui ui;
    private final ArrayDeque<Line> recent = new ArrayDeque<>();
    private final List<String> gated = new ArrayList<>();
    private final CopyOnWriteArrayList<BiConsumer<LogLevel, String>> monitors = new CopyOnWriteArrayList<>();
    private LogLevel level;
    private boolean open;

    AgentLog(InstantSource clock, Ui ui, LogLevel level) {
        this.clock = clock;
        this.ui = ui;
        this.level = level;
    }

    void debug(String text) {
        log(LogLevel.DEBUG, text);
    }

    void info(String text) {
        log(LogLevel.INFO, text);
    }

    void warn(String text) {
        log(LogLevel.WARN, text);
    }

    void error(String text) {
        log(LogLevel.ERR, text);
    }

    /** Adds a line; {@code text} starts with its source, for example {@code agent: }. */
    synchronized void log(LogLevel lineLevel, String text) {
        // A multi-line message may end with a newline.
        String body = text.endsWith("\n") ? text.substring(0, text.length() - 1) : text;
        String line = TIME.format(clock.instant()) + " [" + lineLevel + "] " + body;
        if (recent.size() == BUFFERED_LINES) recent.removeFirst();
        recent.addLast(new Line(lineLevel, line));
        if (lineLevel.compareTo(level) >= 0) {
            if (open) ui.info(line);
            else gated.add(line);
        }
        for (BiConsumer<LogLevel, String> monitor : monitors) monitor.accept(lineLevel, line);
    }

    /** Prints the lines held back during startup and enables console output. */
    synchronized void openGate() {
        open = true;
        gated.forEach(ui::info);
        gated.clear();
    }

    synchronized void level(LogLevel level) {
        this.level = level;
    }

    /** Returns whether this level is currently printed. */
    synchronized boolean isEnabled(LogLevel lineLevel) {
        return lineLevel.compareTo(level) >= 0;
    }

    /** Sends the buffered lines and all later ones to {@code monitor}, which must not block. */
    synchronized void addMonitor(BiConsumer<LogLevel, String> monitor) {
        for (Line line : recent) monitor.accept(line.level(), line.text());
        monitors.add(monitor);
    }

    void removeMonitor(BiConsumer<LogLevel, String> monitor) {
        monitors.remove(monitor);
    }
}
