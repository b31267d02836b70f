package dev.grapevine.system.soak;

import dev.grapevine.testkit.history.Disturbance;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.DefaultTyping;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.jsontype.BasicPolymorphicTypeValidator;

/**
 * The file to which one host, or the test itself, appends its part of the history, as one line of JSON for each fact. Times
 * are seconds since the run began, by {@link System#nanoTime}, which is the same clock for all processes on a Linux host.
 */
final class Journal {
    /** The process of a fact that is about the whole cluster. */
    static final int CLUSTER = -1;

    private static final String SUFFIX = ".journal";

    /** Writes the class name wherever the declared type is {@code Object}. */
    private static final JsonMapper JSON = JsonMapper.builder()
            .activateDefaultTyping(
                    BasicPolymorphicTypeValidator.builder()
                            .allowIfSubType("dev.grapevine.")
                            .build(),
                    DefaultTyping.JAVA_LANG_OBJECT)
            .build();

    /** @param fact one of a workload, of the checker's {@code Lifecycle}, or of those below */
    record Entry(double at, int process, Object fact) {}

    /** The process is launched. */
    record Started(String name, int host, int disk) {}

    /** A disturbance begins. */
    record Fault(Disturbance.Cause cause, List<Integer> hosts, String description, double seconds) {}

    /** The process runs, and lists these members as live. */
    record Heartbeat(List<String> live) {}

    /** The bytes that the process has sent so far. */
    record Sent(long bytes) {}

    /** A sample of the checks that a {@link SessionLoad} has made. */
    record SessionChecked() {}

    /** The history ends. */
    record End() {}

    final long originNanos;
    private final Path file;

    Journal(Path directory, String writer, long originNanos) {
        this.originNanos = originNanos;
        this.file = directory.resolve(writer + SUFFIX);
    }

    double now() {
        return (System.nanoTime() - originNanos) / 1e9;
    }

    void write(int process, Object fact) {
        write(new Entry(now(), process, fact));
    }

    /** Writes unbuffered, so that the line survives a kill, and to a stream that an interrupt does not close. */
    void write(Entry entry) {
        byte[] line = (JSON.writeValueAsString(entry) + "\n").getBytes(StandardCharsets.UTF_8);
        try (OutputStream out = new FileOutputStream(file.toFile(), true)) {
            out.write(line);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the entries of all journals in a directory, in the order of their times. */
    static List<Entry> merge(Path directory) throws IOException {
        List<Entry> entries = new ArrayList<>();
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.filter(any -> any.toString().endsWith(SUFFIX))
                    .sorted()
                    .toList())
                try (Stream<String> lines = Files.lines(file)) {
                    lines.forEach(line -> entries.add(JSON.readValue(line, Entry.class)));
                }
        }
        entries.sort(Comparator.comparingDouble(Entry::at));
        return entries;
    }
}
