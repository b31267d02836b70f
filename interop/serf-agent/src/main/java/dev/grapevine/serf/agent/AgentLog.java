package dev.grapevine.serf.agent;

import java.time.InstantSource;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.TimeZone;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;

/**
 * The agent's log, with lines like {@code 2026/11/23 04:35:34 [WARN] agent: text}. It keeps the latest 512 lines of all
 * levels for monitors. Lines of the chosen level go to the console once the gate is open. Thread-safe.
 */
final class AgentLog {
    private static final int KEPT = 512;

    private record Line(LogLevel level, String text) {}

    private final InstantSource clock;
    private final Ui ui;
    private final ArrayDeque<Line> latest = new ArrayDeque<>();
    private final List<Line> gated = new ArrayList<>();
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
    synchronized void log(LogLevel of, String text) {
        // Texts of several lines may end with a line end.
        String body = text.endsWith("\n") ? text.substring(0, text.length() - 1) : text;
        String line = time() + " [" + of + "] " + body;
        if (latest.size() == KEPT) latest.removeFirst();
        latest.addLast(new Line(of, line));
        if (of.compareTo(level) >= 0) {
            if (open) ui.info(line);
            else gated.add(new Line(of, line));
        }
        for (BiConsumer<LogLevel, String> monitor : monitors) monitor.accept(of, line);
    }

    /** The local time, as the real agent writes it. */
    private String time() {
        long millis = clock.millis();
        long second = Math.floorDiv(millis + TimeZone.getDefault().getOffset(millis), 1000L);
        String text =
                LocalDateTime.ofEpochSecond(second, 0, ZoneOffset.UTC).toString(); // without seconds if they are 0
        return text.replace('-', '/').replace('T', ' ') + (text.length() < 19 ? ":00" : "");
    }

    /** Shows the lines that were held back, and all later ones. */
    synchronized void openGate() {
        open = true;
        for (Line line : gated) ui.info(line.text());
        gated.clear();
    }

    synchronized void level(LogLevel level) {
        this.level = level;
    }

    /** Whether lines of this level are shown at present. */
    synchronized boolean shows(LogLevel of) {
        return of.compareTo(level) >= 0;
    }

    /** Sends {@code monitor} the kept lines and all later ones. It must not block. */
    synchronized void addMonitor(BiConsumer<LogLevel, String> monitor) {
        for (Line line : latest) monitor.accept(line.level(), line.text());
        monitors.add(monitor);
    }

    void removeMonitor(BiConsumer<LogLevel, String> monitor) {
        monitors.remove(monitor);
    }
}
