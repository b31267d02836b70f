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
 * Writes to the system's log through the program {@code logger} of util-linux, because the JDK cannot send to that kind
 * of socket. A slow system log loses lines but never delays the agent; up to 4,096 lines wait.
 */
final class Syslog implements AutoCloseable {
    private static final int MAX_WAITING = 4_096;
    private static final long CONNECT_MILLIS = 100;
    private static final long CLOSE_MILLIS = 500; // for the last lines
    private static final List<String> SOCKETS = List.of("/dev/log", "/var/run/syslog", "/var/run/log");
    private static final List<String> FACILITIES = List.of(
            "KERN", "USER", "MAIL", "DAEMON", "AUTH", "SYSLOG", "LPR", "NEWS", "UUCP", "CRON", "AUTHPRIV", "FTP");
    private static final int LOCAL0 = 16;

    private final int facility;
    private final Process logger;
    private final Worker worker = new Worker("syslog", MAX_WAITING, () -> {});

    private Syslog(int facility, Process logger) {
        this.facility = facility;
        this.logger = logger;
    }

    /** Opens the system's log and copies to it what the agent's log shows; null if the agent is not to do so. */
    static @Nullable Syslog open(AgentConfig config, AgentLog log) throws UserError {
        if (!config.isOn("enable_syslog")) return null;
        try {
            Syslog syslog = open(config.text("syslog_facility"));
            log.addMonitor((level, line) -> {
                // The system's log adds its own times and levels.
                if (log.shows(level)) syslog.log(level, line.substring(line.indexOf("] ") + 2));
            });
            return syslog;
        } catch (IOException failed) {
            throw new UserError("Syslog setup failed: " + failed.getMessage());
        }
    }

    /**
     * Opens the system's log.
     *
     * @param facility for example {@code LOCAL0}
     * @throws IOException if the system has no log, or no {@code logger}; the message is for the user
     */
    static Syslog open(String facility) throws IOException {
        int code = code(facility);
        if (code < 0) throw new IOException("invalid syslog facility: " + facility);
        if (SOCKETS.stream().noneMatch(socket -> Files.exists(Path.of(socket))))
            throw new IOException("Unix syslog delivery error");
        String id = "--id=" + ProcessHandle.current().pid();
        Syslog syslog = open(code, List.of("logger", "--socket-errors=on", "--prio-prefix", id, "-t", "serf"));
        try {
            // The program ends at once if nothing reads the log.
            if (!syslog.logger.waitFor(CONNECT_MILLIS, TimeUnit.MILLISECONDS)) return syslog;
        } catch (InterruptedException stop) {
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
                            .redirectError(ProcessBuilder.Redirect.DISCARD)
                            .start());
        } catch (IOException missing) {
            throw new IOException("the program 'logger' (util-linux) is needed and cannot be run", missing);
        }
    }

    /** The facility's number, or -1. */
    static int code(String facility) {
        String name = facility.toUpperCase(Locale.ROOT);
        if (name.matches("LOCAL[0-7]")) return LOCAL0 + name.charAt(5) - '0';
        return FACILITIES.indexOf(name);
    }

    /** Adds a line, or drops it if too many wait. */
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
            logger.getOutputStream().write(line.getBytes(StandardCharsets.UTF_8));
            logger.getOutputStream().flush();
        } catch (IOException over) {
            // The logger has ended. The console has all lines.
        }
    }

    @Override
    public void close() {
        worker.shutdown();
        try {
            worker.awaitTermination(CLOSE_MILLIS, TimeUnit.MILLISECONDS);
            logger.getOutputStream().close();
        } catch (IOException | InterruptedException over) {
            logger.destroy();
        }
    }
}
