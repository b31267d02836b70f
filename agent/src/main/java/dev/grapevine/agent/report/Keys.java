package dev.grapevine.agent.report;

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

/** Reads the keys of an encrypted cluster from files. On the command line every process could read them. */
public final class Keys {
    private static final Pattern HEX = Pattern.compile("[0-9a-fA-F]{64}");

    private Keys() {}

    /** The first key in the file of {@code --key-file}. A file without one counts as a wrong command line. */
    public static byte[] first(Path file, Output output) throws IOException {
        try {
            List<byte[]> keys = read(List.of(file));
            if (keys.isEmpty()) throw output.wrong("--key-file " + file + " is empty");
            return keys.getFirst();
        } catch (RecordingException wrong) {
            throw output.wrong(wrong.getMessage());
        }
    }

    /**
     * The keys in these files.
     *
     * @throws RecordingException if a file holds no key; the message names the file and the line
     */
    public static List<byte[]> read(List<Path> files) throws IOException {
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
    public static byte[] key(String text, String place) {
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
