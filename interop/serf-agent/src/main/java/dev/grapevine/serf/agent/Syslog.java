package dev.grapevine.serf.agent;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Writes to syslog through util-linux's {@code logger}, because the JDK does not support Unix datagram sockets. A slow
 * syslog never blocks the agent: up to 4,096 lines are queued and the rest are dropped.
 */
final class Syslog implements AutoCloseable {
    private static final int MAX_QUEUED = 4_096;
    private static final long CONNECT_MILLIS = 100;
    private static final long CLOSE_MILLIS = 500; // to flush the last lines
    private static final List<String> SOCKETS = List.of("/dev/log", "/var/run/syslog", "/var/run/log");
    private static final List<String> FACILITIES = List.of(
            "KERN", "USER", "MAIL", "DAEMON", "AUTH", "SYSLOG", "LPR", "NEWS", "UUCP", "CRON", "AUTHPRIV", "FTP");
    private static final int LOCAL0 = 16;

    private final int facility;
    private final ProcessBuilder command;
    private final Worker worker = new Worker("syslog", MAX_QUEUED, () -> {});
    private volatile Process logger;

    private Syslog(int facility, ProcessBuilder command) throws IOException {
        this.facility = facility;
        this.command = command;
        this.logger = command.start();
    }

    /** Copies the agent's log to syslog; returns null if that is not enabled. */
    static @Nullable Syslog open(AgentConfig config, AgentLog log) throws UserError {
        if (!config.isEnabled("enable_syslog")) return null;
        try {
            Syslog syslog = open(config.string("syslog_facility"));
            log.addMonitor((level, line) -> {
                // Syslog adds its own timestamp and level.
                if (log.isEnabled(level)) syslog.log(level, line.substring(line.indexOf("] ") + 2));
            });
            return syslog;
        } catch (IOException e) {
            throw new UserError("Syslog setup failed: " + e.getMessage());
        }
    }

    /**
     * Connects to syslog.
     *
     * @param facility for example {@code LOCAL0}
     * @throws IOException if syslog or {@code logger} is unavailable
     */
    static Syslog open(String facility) throws IOException {
        int code = code(facility);
        if (code < 0) throw new IOException("invalid syslog facility: " + facility);
        if (SOCKETS.stream().noneMatch(socket -> Files.exists(Path.of(socket))))
            throw new IOException("Unix syslog delivery error");
        String id = "--id=" + ProcessHandle.current().pid();
        Syslog syslog = open(code, List.of("logger", "--socket-errors=on", "--prio-prefix", id, "-t", "serf"));
        try {
            // logger exits immediately if no syslog daemon is listening.
            if (!syslog.logger.waitFor(CONNECT_MILLIS, TimeUnit.MILLISECONDS)) return syslog;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        syslog.close();
        throw new IOException("Unix syslog delivery error");
    }

    static Syslog open(int facility, List<String> command) throws IOException {
        try {
            return new Syslog(
                    facility,
                    new ProcessBuilder(command)
                            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                            .redirectError(ProcessBuilder.Redirect.DISCARD));
        } catch (IOException e) {
            throw new IOException("the program 'logger' (util-linux) is needed and cannot be run", e);
        }
    }

    /** Returns the facility code, or -1 if the name is unknown. */
    static int code(String facility) {
        String name = facility.toUpperCase(Locale.ROOT);
        if (name.matches("LOCAL[0-7]")) return LOCAL0 + name.charAt(5) - '0';
        return FACILITIES.indexOf(name);
    }

    /** Queues a line, or drops it if the queue is full. */
    void log(LogLevel level, String text) {
        int severity = switch (level) {
            case TRACE -> 7;
            case DEBUG -> 6;
            case INFO -> 5;
            case WARN -> 4;
            case ERR -> 3;
        };
        String line = "<" + (facility * 8 + severity) + ">" + text.replace('\n', ' ') + "\n";
        worker.execute(() -> write(line));
    }

    private void write(String line) {
        try {
            if (!logger.isAlive()) logger = command.start(); // it exits if it gets a line while syslog restarts
            logger.getOutputStream().write(line.getBytes(StandardCharsets.UTF_8));
            logger.getOutputStream().flush();
        } catch (IOException e) {
            // logger has exited; the line still goes to the console.
        }
    }

    @Override
    public void close() {
        worker.shutdown();
        try {
            worker.awaitTermination(CLOSE_MILLIS, TimeUnit.MILLISECONDS);
            logger.getOutputStream().close();
        } catch (IOException | InterruptedException e) {
            logger.destroy();
        }
    }
}
