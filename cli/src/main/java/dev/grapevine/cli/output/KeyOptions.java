package dev.grapevine.cli.output;

import dev.grapevine.inspect.node.Credentials;
import dev.grapevine.wire.EncryptionKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Option;

/** Reads encryption keys from files or the environment, never from arguments, which other processes can see. */
public final class KeyOptions {
    public static final String VARIABLE = Credentials.KEY_VARIABLE;

    @Option(
            names = "--key-file",
            paramLabel = "FILE",
            description =
                    "A file with the cluster's key, or one key per line (default: the variable " + VARIABLE + ").")
    private List<Path> files = new ArrayList<>();

    private final Map<Path, byte[]> pipes = new HashMap<>(); // they can be read only once

    /** For {@code @Mixin}. */
    public KeyOptions() {}

    /** Reads the keys from one file. */
    public KeyOptions(Path file) {
        files.add(file);
    }

    /** Returns the keys in the files, else the key in the environment, else none. An invalid key is a usage error. */
    public List<byte[]> load(Output output) throws IOException {
        return output.validated(this::read);
    }

    /** Like {@link #load}, with an {@link IllegalArgumentException} for an invalid key. */
    public List<byte[]> read() throws IOException {
        String text = System.getenv().getOrDefault(VARIABLE, "").strip();
        if (files.isEmpty()) return text.isEmpty() ? List.of() : List.of(parse(text, VARIABLE));
        List<byte[]> keys = readFiles();
        if (keys.isEmpty()) throw new IllegalArgumentException("--key-file " + files.getFirst() + " is empty");
        return keys;
    }

    private synchronized List<byte[]> readFiles() throws IOException {
        List<byte[]> keys = new ArrayList<>();
        for (Path file : files) {
            if (!Files.isReadable(file) || Files.isDirectory(file))
                throw new IllegalArgumentException("cannot read the key file " + file);
            byte[] content = pipes.containsKey(file) ? pipes.get(file) : Files.readAllBytes(file);
            if (!Files.isRegularFile(file)) pipes.put(file, content);
            if (content.length == EncryptionKeys.KEY_BYTES) {
                keys.add(content);
                continue;
            }
            List<String> lines = new String(content, java.nio.charset.StandardCharsets.ISO_8859_1)
                    .lines()
                    .toList();
            for (int i = 0; i < lines.size(); i++) {
                String line = lines.get(i).strip();
                if (line.isEmpty() || line.startsWith("#")) continue;
                keys.add(parse(line, file + ", line " + (i + 1)));
            }
        }
        return keys;
    }

    /**
     * Parses a key in hexadecimal or Base64.
     *
     * @param source the source of the text, for the error message
     * @throws IllegalArgumentException if it is not a valid key
     */
    private static byte[] parse(String text, String source) {
        return EncryptionKeys.parse(text)
                .orElseThrow(() -> new IllegalArgumentException(
                        source + ": a key is 32 bytes, 64 hexadecimal digits or 44 characters of Base64"));
    }
}
