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
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The results of a sweep, a CSV file with a line for each run. Lines are added as runs end, so a sweep that was stopped
 * goes on from there. At the end they are in the order of the sweep, which makes the file the same wherever it was made.
 */
public final class Table {
    private static final String MARK = "sweep";
    private static final String SEED = "seed";
    private static final String BROKEN = "broken";

    private final Sweep sweep;
    private final Path file;
    private final List<String> columns;
    private final Map<List<String>, List<String>> lines = new LinkedHashMap<>(); // by settings and seed

    /**
     * Opens a table, with the runs that it already has.
     *
     * @throws IllegalArgumentException if the file holds anything else
     */
    public Table(Sweep sweep, Path file) throws IOException {
        this.sweep = sweep;
        this.file = file;
        columns = Stream.of(List.of(MARK), sweep.keys(), List.of(SEED), sweep.measures(), List.of(BROKEN))
                .flatMap(List::stream)
                .toList();
        if (Files.exists(file)) read(Files.readString(file));
    }

    /** Takes the runs in a text, and returns its part without a last line that was cut off. */
    private String read(String text) {
        String header = csv(List.of(columns));
        if (header.startsWith(text)) return "";
        String whole = text.substring(0, text.lastIndexOf('\n') + 1);
        if (!whole.startsWith(header)) throw foreign();
        for (var line : CsvReader.builder().ofCsvRecord(whole.substring(header.length()))) {
            List<String> fields = line.getFields();
            if (fields.size() != columns.size() || !fields.getFirst().equals(sweep.mark())) throw foreign();
            lines.put(key(fields), fields);
        }
        return whole;
    }

    private SweepException foreign() {
        return new SweepException(file + " has the results of another sweep, or none: delete it, or name another file");
    }

    private List<String> key(List<String> fields) {
        return fields.subList(1, sweep.keys().size() + 2);
    }

    private List<String> key(long run) {
        List<String> key = new ArrayList<>(sweep.point(run).values());
        key.add(Long.toString(sweep.run(run).seed()));
        return key;
    }

    /** The runs that are not in the table yet, in their order. */
    public List<Long> missing() {
        List<Long> missing = new ArrayList<>();
        for (long run = 0; run < sweep.size(); run++) if (!lines.containsKey(key(run))) missing.add(run);
        return missing;
    }

    /**
     * Does the missing runs, those that take longest first, so that nobody waits for one at the end.
     *
     * @param done receives the seconds that a finished run was expected to take
     */
    public void fill(Engine engine, BooleanSupplier stop, Consumer<Double> done) throws IOException {
        try (FileChannel own = FileChannel.open(file, CREATE, READ, WRITE);
                FileLock lock = own.tryLock()) {
            if (lock == null) throw new SweepException(file + " is being filled by another process");
            // Another process may have added some runs. To open the file once more would end the lock.
            String text = new String(Channels.newInputStream(own).readAllBytes(), StandardCharsets.UTF_8);
            int size = read(text).getBytes(StandardCharsets.UTF_8).length;
            own.truncate(size).position(size);
            if (size == 0) add(columns, own);
            fill(engine, stop, done, own);
            if (missing().isEmpty()) sort();
        } catch (IOException | UncheckedIOException full) {
            Throwable why = full instanceof UncheckedIOException && full.getCause() != null ? full.getCause() : full;
            throw new IOException(
                    file + " cannot be written: " + why.getMessage() + "; the same command goes on from here", full);
        }
    }

    private void fill(Engine engine, BooleanSupplier stop, Consumer<Double> done, FileChannel own) {
        Map<Long, Double> seconds = new LinkedHashMap<>();
        for (long run : missing()) seconds.put(run, sweep.run(run).seconds());
        List<Long> order = new ArrayList<>(seconds.keySet());
        order.sort(Comparator.comparing(run -> -seconds.getOrDefault(run, 0.0)));
        engine.run(order.stream().map(sweep::run).toList(), stop, (index, result) -> {
            long run = order.get(index);
            List<String> line = new ArrayList<>(List.of(sweep.mark()));
            line.addAll(key(run));
            line.addAll(result.values());
            line.add(result.broken());
            if (lines.containsKey(key(run))) return; // another machine did it too
            try {
                add(line, own);
            } catch (IOException full) {
                throw new UncheckedIOException(full);
            }
            lines.put(key(run), line);
            done.accept(seconds.get(run));
        });
    }

    private void sort() throws IOException {
        List<List<String>> all = new ArrayList<>(List.of(columns));
        for (long run = 0; run < sweep.size(); run++) all.add(lines.get(key(run)));
        Path sorted = file.resolveSibling(file.getFileName() + ".new");
        try {
            Files.writeString(sorted, csv(all));
            Files.move(sorted, file, StandardCopyOption.REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(sorted);
        }
    }

    private static void add(List<String> line, FileChannel to) throws IOException {
        ByteBuffer bytes = StandardCharsets.UTF_8.encode(csv(List.of(line)));
        while (bytes.hasRemaining()) to.write(bytes);
    }

    private static String csv(List<List<String>> lines) {
        StringWriter text = new StringWriter();
        try (CsvWriter writer =
                CsvWriter.builder().lineDelimiter(LineDelimiter.LF).build(text)) {
            lines.forEach(writer::writeRecord);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return text.toString();
    }

    /** The results so far, a point for each combination of settings. */
    public List<Point> points() throws IOException {
        return points(Files.readString(file));
    }

    /** The table of a sweep in the {@link Sweep#LIBRARY}. */
    public static List<Point> shipped(String name) {
        return points(Sweep.resource(name + ".csv"));
    }

    private static List<Point> points(String csv) {
        Map<Map<String, String>, List<NamedCsvRecord>> points = new LinkedHashMap<>();
        List<String> header = List.of();
        for (NamedCsvRecord line : CsvReader.builder().ofNamedCsvRecord(csv)) {
            header = line.getHeader();
            Map<String, String> settings = new LinkedHashMap<>();
            for (String key : header.subList(1, header.indexOf(SEED))) settings.put(key, line.getField(key));
            points.computeIfAbsent(settings, none -> new ArrayList<>()).add(line);
        }
        List<String> measures = header.isEmpty() ? header : header.subList(header.indexOf(SEED) + 1, header.size() - 1);
        List<Point> all = new ArrayList<>();
        points.forEach((settings, lines) -> {
            Map<String, Point.Spread> values = new LinkedHashMap<>();
            for (String measure : measures)
                values.put(
                        measure,
                        Point.Spread.of(lines.stream()
                                .map(line -> line.getField(measure))
                                .toList()));
            Map<Long, String> broken = new LinkedHashMap<>();
            for (NamedCsvRecord line : lines)
                if (!line.getField(BROKEN).isEmpty())
                    broken.put(Long.parseLong(line.getField(SEED)), line.getField(BROKEN));
            all.add(new Point(settings, values, lines.size(), broken));
        });
        return all;
    }
}
