package dev.grapevine.serf.node;

import dev.grapevine.serf.memberlist.Keyring;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.store.PrivateFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * Stores a keyring in Serf's file format: a JSON array of base64 strings, primary key first, readable only by the
 * owner.
 */
public final class KeyringFile {
    private static final long MAX_BYTES = 1 << 20;

    private final Path path;

    /** Creates a handle without accessing the file. */
    public KeyringFile(Path path) {
        this.path = path;
    }

    /**
     * Reads the keys, primary first.
     *
     * @throws IOException if the file is unreadable, is not an array of base64 strings, or has no keys
     */
    public List<Bytes> read() throws IOException {
        if (Files.size(path) > MAX_BYTES) throw new IOException("Failed to read keyring file: larger than 1 MiB");
        String text = Files.readString(path, StandardCharsets.UTF_8).strip();
        List<Bytes> keys = new ArrayList<>();
        if (!text.startsWith("[") || !text.endsWith("]")) throw notAnArray();
        for (String element : text.substring(1, text.length() - 1).strip().split(",")) {
            String quoted = element.strip();
            if (quoted.isEmpty() && keys.isEmpty()) break;
            if (!quoted.startsWith("\"") || quoted.indexOf('"', 1) != quoted.length() - 1) throw notAnArray();
            keys.add(key(quoted.substring(1, quoted.length() - 1)));
        }
        if (keys.isEmpty()) throw new IOException("Keyring file contains no keys");
        return keys;
    }

    private static IOException notAnArray() {
        return new IOException("Failed to decode keyring file: not a JSON array of strings");
    }

    private static Bytes key(String text) throws IOException {
        byte[] key;
        try {
            if (text.length() % 4 != 0)
                throw new IllegalArgumentException("invalid base64: length is not a multiple of 4");
            key = Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException e) {
            throw new IOException("Failed to decode key from keyring: " + e.getMessage());
        }
        String error = new Keyring(List.of()).add(Bytes.of(key));
        if (error != null) throw new IOException("Failed to restore keyring: " + error);
        return Bytes.of(key);
    }

    /** Replaces the file atomically. */
    public void write(List<Bytes> keys) throws IOException {
        StringBuilder json = new StringBuilder("[");
        for (int i = 0; i < keys.size(); i++) {
            json.append(i == 0 ? "\n  \"" : ",\n  \"");
            json.append(Base64.getEncoder().encodeToString(keys.get(i).array())).append('"');
        }
        PrivateFile.write(path, json.append("\n]").toString());
    }
}
