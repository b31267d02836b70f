package dev.grapevine.cli.output;

import dev.grapevine.agent.Settings.LogFormat;
import dev.grapevine.agent.http.Json;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.logging.Formatter;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Formats a log message as one line of text or JSON. Messages quote names from the network, which must neither forge a
 * line nor control a terminal, so control characters are escaped.
 */
final class LogFormatter extends Formatter {
    private static final DateTimeFormatter TIME =
            new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);
    private static final Pattern CONTROL = Pattern.compile("[\\p{Cc}\\p{Zl}\\p{Zp}\\u202A-\\u202E\\u2066-\\u2069]");

    private final LogFormat format;

    LogFormatter(LogFormat format) {
        this.format = format;
    }

    @Override
    public String format(LogRecord entry) {
        Map<String, String> fields = new LinkedHashMap<>();
        fields.put("time", TIME.format(entry.getInstant()));
        fields.put("level", level(entry.getLevel()));
        fields.put("logger", Objects.requireNonNullElse(entry.getLoggerName(), ""));
        fields.put("message", Objects.requireNonNullElse(formatMessage(entry), ""));
        StringWriter trace = new StringWriter();
        if (entry.getThrown() != null) entry.getThrown().printStackTrace(new PrintWriter(trace));
        if (format == LogFormat.TEXT)
            return escape(String.join(" ", fields.values())) + "\n"
                    + trace.toString()
                            .lines()
                            .map(line -> "    " + escape(line.strip()) + "\n")
                            .collect(Collectors.joining());
        if (entry.getThrown() != null) fields.put("exception", trace.toString());
        return escape(new String(Json.write(fields), StandardCharsets.UTF_8)) + "\n";
    }

    private static String level(Level level) {
        if (level.intValue() >= Level.SEVERE.intValue()) return "ERROR";
        if (level.intValue() >= Level.WARNING.intValue()) return "WARN";
        return level.intValue() >= Level.INFO.intValue() ? "INFO" : "DEBUG";
    }

    private static String escape(String text) {
        return CONTROL.matcher(text)
                .replaceAll(match -> Matcher.quoteReplacement(
                        "\\u%04x".formatted((int) match.group().charAt(0))));
    }
}
