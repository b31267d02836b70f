package dev.grapevine.cassandra.wire;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Loads the bytes and values captured from real nodes; the README next to them lists their sources. */
public final class Vectors {
    private static final String FOLDER = "/vectors/cassandra/";

    private Vectors() {}

    public static String text(String file) {
        try (InputStream in = Vectors.class.getResourceAsStream(FOLDER + file)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static ByteBuffer bytes(String name) {
        return ByteBuffer.wrap(HexFormat.of().parseHex(text(name + ".hex").replaceAll("\\s", "")));
    }

    /** Builds a self-contained LZ4 frame. */
    public static ByteBuffer lz4(byte[] compressed, int size) {
        ByteBuffer frame = ByteBuffer.allocate(compressed.length + 12).order(ByteOrder.LITTLE_ENDIAN);
        long header = compressed.length | (long) size << 17 | 1L << 34;
        frame.putLong(header | (long) Checksums.crc24(header, 5) << 40).put(compressed);
        return frame.putInt(Checksums.crc32(frame, 8, compressed.length)).flip().order(ByteOrder.BIG_ENDIAN);
    }

    /** Returns the name and description of every captured vector. */
    static Stream<String[]> described() {
        return rows("## Files").stream().map(row -> new String[] {row.get(0).replace(".hex", ""), row.get(2)});
    }

    /** Returns the rows of the first table after {@code heading}. */
    public static List<List<String>> rows(String heading) {
        String all = text("README.md");
        String table = all.substring(all.indexOf("|--", all.indexOf(heading)));
        List<List<String>> rows = new ArrayList<>();
        for (String line :
                table.lines().skip(1).takeWhile(line -> line.startsWith("|")).toList())
            rows.add(Stream.of(line.substring(2, line.length() - 2).split(" \\| ", 3))
                    .map(cell -> cell.replace("`", ""))
                    .toList());
        return rows;
    }

    /** Returns the first group that {@code pattern} matches in a description. */
    static String find(String pattern, String description) {
        Matcher found = Pattern.compile(pattern).matcher(description);
        if (!found.find()) throw new AssertionError(pattern + " is not in " + description);
        return found.group(1);
    }
}
