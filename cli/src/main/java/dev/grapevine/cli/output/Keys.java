package dev.grapevine.cli.output;

import dev.grapevine.recording.RecordingException;
import dev.grapevine.wire.KeyRing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Pattern;
import picocli.CommandLine.Option;

/**
 * The keys of an encrypted cluster, from files or from a variable. On the command line every process could read them.
 */
public final class Keys {
    public static final String VARIABLE = "GRAPEVINE_KEY";
    public static final String HELP =
            "A file with the cluster's key, or one key a line (default: the variable " + VARIABLE + ").";
    private static final Pattern HEX = Pattern.compile("[0-9a-fA-F]{64}");

    @Option(names = "--key-file", paramLabel = "FILE", description = HELP)
    private List<Path> files = new ArrayList<>();

    /** For {@code @Mixin}. */
    public Keys() {}

    /** Reads the keys from one file. */
    public Keys(Path file) {
        files.add(file);
    }

    /** The keys in the files, else that in the variable, else none. A bad key counts as a wrong command line. */
    public List<byte[]> all(Output output) throws IOException {
        try {
            String text = System.getenv().getOrDefault(VARIABLE, "").strip();
            if (files.isEmpty()) return text.isEmpty() ? List.of() : List.of(key(text, VARIABLE));
            List<byte[]> keys = read();
            if (keys.isEmpty()) throw output.wrong("--key-file " + files.getFirst() + " is empty");
            return keys;
        } catch (RecordingException wrong) {
            throw output.wrong(wrong.getMessage());
        }
    }

    private List<byte[]> read() throws IOException {
        List<byte[]> keys = new ArrayList<>();
        for (Path file : files) {
            if (!Files.isReadable(file) || Files.isDirectory(file))
                throw new RecordingException("cannot read the key file " + file);
            byte[] content = Files.readAllBytes(file);
            if (content.length == KeyRing.KEY_BYTES) {
                keys.add(content);
                continue;
            }
            List<String> lines = new String(content, java.nio.charset.StandardCharsets.ISO_8859_1)
                    .lines()
                    .toList();
            for (int i = 0; i < lines.size(); i++) {
                String line = lines.get(i).strip();
                if (line.isEmpty() || line.startsWith("#")) continue;
                keys.add(key(line, file + ", line " + (i + 1)));
            }
        }
        return keys;
    }

    /**
     * A key that is written as text.
     *
     * @param place where the text stands, for the error
     * @throws RecordingException if it is no key
     */
    private static byte[] key(String text, String place) {
        if (HEX.matcher(text).matches()) return HexFormat.of().parseHex(text);
        try {
            byte[] key = Base64.getDecoder().decode(text);
            if (key.length == KeyRing.KEY_BYTES) return key;
        } catch (IllegalArgumentException noBase64) {
            // reported below, with the place
        }
        throw new RecordingException(place + ": a key is 32 bytes, 64 hexadecimal digits or 44 characters of Base64");
    }
}
