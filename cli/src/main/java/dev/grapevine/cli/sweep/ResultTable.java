package dev.grapevine.cli.sweep;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import de.siegmar.fastcsv.reader.CsvReader;
import de.siegmar.fastcsv.reader.NamedCsvRecord;
import de.siegmar.fastcsv.writer.CsvWriter;
import de.siegmar.fastcsv.writer.LineDelimiter;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A sweep's results: a CSV file with one row per run. Rows are appended as runs finish, so an interrupted sweep can
 * resume. A complete table is sorted, which makes the file independent of the engine and of scheduling.
 */
public final class ResultTable {
    private static final String FINGERPRINT_COLUMN = "sweep";
    private static final String SEED_COLUMN = "seed";
    private static final String FAILURE_COLUMN = "failure";

    private final Sweep sweep;
    private final Path file;
    private final List<String> columns;
    private final Map<List<String>, List<String>> rows = new LinkedHashMap<>(); // keyed by settings and seed

    /**
     * Opens a table and loads any existing rows.
     *
     * @throws IllegalArgumentException if the file is not a table of this sweep
     */
    public ResultTable(Sweep sweep, Path file) throws IOException {
        this.sweep = sweep;
        this.file = file;
        columns = Stream.of(
                        List.of(FINGERPRINT_COLUMN),
                        sweep.keys(),
                        List.of(SEED_COLUMN),
                        sweep.metrics(),
                        List.of(FAILURE_COLUMN))
                .flatMap(List::stream)
                .toList();
        if (Files.exists(file)) load(Files.readString(file));
    }

    /** Loads the rows in {@code text}, and returns the text without a torn last line. */
    private String load(String text) {
        String header = csv(List.of(columns));
        if (header.startsWith(text)) return "";
        String intact = text.substring(0, text.lastIndexOf('\n') + 1);
        if (!intact.startsWith(header)) throw mismatch();
        for (var row : CsvReader.builder().ofCsvRecord(intact.substring(header.length()))) {
            List<String> fields = row.getFields();
            if (fields.size() != columns.size() || !fields.getFirst().equals(sweep.fingerprint())) throw mismatch();
            rows.put(key(fields), fields);
        }
        return intact;
    }

    private IllegalArgumentException mismatch() {
        return new IllegalArgumentException(
                file + " is not a result table of this sweep: delete it or choose another file");
    }

    private List<String> key(List<String> fields) {
        return fields.subList(1, sweep.keys().size() + 2);
    }

    private List<String> key(long run) {
        List<String> key = new ArrayList<>(sweep.point(run).values());
        key.add(Long.toString(sweep.run(run).seed()));
        return key;
    }

    /** Returns the indexes of the runs that have no row yet, in order. */
    public List<Long> missing() {
        List<Long> missing = new ArrayList<>();
        for (long run = 0; run < sweep.size(); run++) if (!rows.containsKey(key(run))) missing.add(run);
        return missing;
    }

    /**
     * Executes the missing runs, longest first to avoid stragglers.
     *
     * @param onRunFinished receives the estimated seconds of each finished run
     */
    public void fill(Engine engine, BooleanSupplier cancelled, Consumer<Double> onRunFinished) throws IOException {
        try (FileChannel channel = FileChannel.open(file, CREATE, READ, WRITE);
                FileLock lock = channel.tryLock()) {
            if (lock == null) throw new IllegalArgumentException(file + " is locked by another process");
            // Another process may have added rows. Read through this channel: closing a second one would release the
            // lock.
            String text = new String(Channels.newInputStream(channel).readAllBytes(), StandardCharsets.UTF_8);
            int size = load(text).getBytes(StandardCharsets.UTF_8).length;
            channel.truncate(size).position(size);
            if (size == 0) append(columns, channel);
            fill(engine, cancelled, onRunFinished, channel);
            if (missing().isEmpty()) sort();
        } catch (IOException | UncheckedIOException e) {
            Throwable cause = e instanceof UncheckedIOException && e.getCause() != null ? e.getCause() : e;
            throw new IOException(
                    file + " cannot be written: " + cause.getMessage() + "; run the same command to resume", e);
        }
    }

    private void fill(Engine engine, BooleanSupplier cancelled, Consumer<Double> onRunFinished, FileChannel channel) {
        Map<Long, Double> seconds = new LinkedHashMap<>();
        for (long run : missing()) seconds.put(run, sweep.run(run).estimatedSeconds());
        List<Long> order = new ArrayList<>(seconds.keySet());
        order.sort(Comparator.comparing(run -> -seconds.getOrDefault(run, 0.0)));
        engine.run(order.stream().map(sweep::run).toList(), cancelled, (index, result) -> {
            long run = order.get(index);
            List<String> row = new ArrayList<>(List.of(sweep.fingerprint()));
            row.addAll(key(run));
            row.addAll(result.values());
            row.add(result.failure());
            if (rows.containsKey(key(run))) return; // duplicate result
            try {
                append(row, channel);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            rows.put(key(run), row);
            onRunFinished.accept(seconds.get(run));
        });
    }

    /** Returns the header and the rows of this sweep's finished runs, in their order. */
    private List<List<String>> ownRows() {
        List<List<String>> own = new ArrayList<>(List.of(columns));
        for (long run = 0; run < sweep.size(); run++) if (rows.get(key(run)) instanceof List<String> row) own.add(row);
        return own;
    }

    private void sort() throws IOException {
        Set<List<String>> sortedRows = new LinkedHashSet<>(ownRows());
        sortedRows.addAll(rows.values()); // of values and seeds that the sweep has no longer; they may have taken hours
        Path temporary = file.resolveSibling(file.getFileName() + ".new");
        try {
            Files.writeString(temporary, csv(List.copyOf(sortedRows)));
            Files.move(temporary, file, StandardCopyOption.REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    private static void append(List<String> row, FileChannel channel) throws IOException {
        ByteBuffer bytes = StandardCharsets.UTF_8.encode(csv(List.of(row)));
        while (bytes.hasRemaining()) channel.write(bytes);
    }

    private static String csv(List<List<String>> rows) {
        StringWriter text = new StringWriter();
        try (CsvWriter writer =
                CsvWriter.builder().lineDelimiter(LineDelimiter.LF).build(text)) {
            rows.forEach(writer::writeRecord);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return text.toString();
    }

    /** Returns the results so far, one point per combination of settings. */
    public List<Point> points() {
        return points(csv(ownRows()));
    }

    /** Returns the shipped results of a sweep in {@link Sweep#LIBRARY}. */
    public static List<Point> builtIn(String name) {
        return points(Sweep.resource(name + ".csv"));
    }

    private static List<Point> points(String csv) {
        Map<Map<String, String>, List<NamedCsvRecord>> points = new LinkedHashMap<>();
        List<String> header = List.of();
        for (NamedCsvRecord row : CsvReader.builder().ofNamedCsvRecord(csv)) {
            header = row.getHeader();
            Map<String, String> settings = new LinkedHashMap<>();
            for (String key : header.subList(1, header.indexOf(SEED_COLUMN))) settings.put(key, row.getField(key));
            points.computeIfAbsent(settings, unused -> new ArrayList<>()).add(row);
        }
        List<String> metrics =
                header.isEmpty() ? header : header.subList(header.indexOf(SEED_COLUMN) + 1, header.size() - 1);
        List<Point> result = new ArrayList<>();
        points.forEach((settings, rows) -> {
            Map<String, Point.Stats> values = new LinkedHashMap<>();
            for (String metric : metrics)
                values.put(
                        metric,
                        Point.Stats.of(
                                rows.stream().map(row -> row.getField(metric)).toList()));
            Map<Long, String> failures = new LinkedHashMap<>();
            for (NamedCsvRecord row : rows)
                if (!row.getField(FAILURE_COLUMN).isEmpty())
                    failures.put(Long.parseLong(row.getField(SEED_COLUMN)), row.getField(FAILURE_COLUMN));
            result.add(new Point(settings, values, rows.size(), failures));
        });
        return result;
    }
}
