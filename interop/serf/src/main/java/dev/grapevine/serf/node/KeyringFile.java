package dev.grapevine.serf.node;

import dev.grapevine.serf.memberlist.Keyring;
import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.store.PrivateFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * Keeps a node's keyring in a file: a JSON array of base64 texts, the primary key first, readable by the owner only.
 * The reference agent reads what we write, and we read what it writes.
 */
public final class KeyringFile {
    private static final long MAX_BYTES = 1 << 20;

    private final Path path;

    /** The file at {@code path}, which is not touched yet. */
    public KeyringFile(Path path) {
        this.path = path;
    }

    /**
     * The keys, primary first.
     *
     * @throws IOException if the file cannot be read, is no array of base64 texts, or has no keys; the message says
     *     which
     */
    public List<Bytes> read() throws IOException {
        if (Files.size(path) > MAX_BYTES) throw new IOException("Failed to read keyring file: it has over 1 MiB");
        String text = Files.readString(path, StandardCharsets.UTF_8).strip();
        List<Bytes> keys = new ArrayList<>();
        if (!text.startsWith("[") || !text.endsWith("]")) throw noArray();
        for (String element : text.substring(1, text.length() - 1).strip().split(",")) {
            String quoted = element.strip();
            if (quoted.isEmpty() && keys.isEmpty()) break;
            if (!quoted.startsWith("\"") || quoted.indexOf('"', 1) != quoted.length() - 1) throw noArray();
            keys.add(key(quoted.substring(1, quoted.length() - 1)));
        }
        if (keys.isEmpty()) throw new IOException("Keyring file contains no keys");
        return keys;
    }

    private static IOException noArray() {
        return new IOException("Failed to decode keyring file: not a JSON array of strings");
    }

    private static Bytes key(String text) throws IOException {
        byte[] key;
        try {
            if (text.length() % 4 != 0) throw new IllegalArgumentException("illegal base64 data: it is cut short");
            key = Base64.getDecoder().decode(text);
        } catch (IllegalArgumentException wrong) {
            throw new IOException("Failed to decode key from keyring: " + wrong.getMessage());
        }
        String wrong = new Keyring(List.of()).add(Bytes.of(key));
        if (wrong != null) throw new IOException("Failed to restore keyring: " + wrong);
        return Bytes.of(key);
    }

    /** Replaces the file's content; a crash leaves either the old or the new one. */
    public void write(List<Bytes> keys) throws IOException {
        StringBuilder json = new StringBuilder("[");
        for (int i = 0; i < keys.size(); i++) {
            json.append(i == 0 ? "\n  \"" : ",\n  \"");
            json.append(Base64.getEncoder().encodeToString(keys.get(i).array())).append('"');
        }
        PrivateFile.write(path, json.append("\n]").toString());
    }
}
