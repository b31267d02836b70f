package dev.grapevine.inspect.serf;

import dev.grapevine.serf.memberlist.Encryptor;
import dev.grapevine.serf.memberlist.Keyring;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.memberlist.StreamCodec;
import dev.grapevine.serf.memberlist.StreamDecoder;
import dev.grapevine.serf.memberlist.StreamDecoder.Outcome;
import dev.grapevine.serf.memberlist.WireSettings;
import dev.grapevine.serf.node.KeyringFile;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.wire.PushPullState;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Fetches a Serf member's state by running a push/pull with an empty local state, so that the member learns of no new
 * node. Thread-safe.
 */
public final class SerfClient {
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final long MAX_RESPONSE_NANOS = 30_000_000_000L; // for a complete response
    private static final String ROTATED = "if the key was rotated, put the new one into the --key-file";

    private final WireSettings wire;
    private final @Nullable Path keyFile;
    private volatile Keyring keys = new Keyring(List.of());
    private volatile boolean hasResponded;

    /**
     * Creates a client.
     *
     * @param keyFile one Base64 key, or Serf's keyring file; null if the cluster is not encrypted
     * @throws IllegalArgumentException if the file is neither
     */
    public SerfClient(WireSettings wire, @Nullable Path keyFile) {
        this.wire = wire;
        this.keyFile = keyFile;
        try {
            reloadKeys();
        } catch (IOException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    /** Reads the key file again, so that a running inspector follows a key rotation. */
    void reloadKeys() throws IOException {
        if (keyFile == null) return;
        if (!Files.isReadable(keyFile))
            throw new IOException(
                    keyFile.toString().endsWith("=") // probably the key itself, so it is not repeated
                            ? "--key-file takes the name of a file that contains the key"
                            : "cannot read the key file " + keyFile);
        try {
            String text = Files.readString(keyFile).strip();
            keys = new Keyring(
                    text.startsWith("[")
                            ? new KeyringFile(keyFile).read()
                            : List.of(Bytes.of(Base64.getDecoder().decode(text))));
        } catch (IOException | IllegalArgumentException e) {
            throw new IOException(
                    "--key-file " + keyFile
                            + " must contain a Base64 key of 16, 24 or 32 bytes, or be a Serf keyring file: "
                            + e.getMessage(),
                    e);
        }
    }

    /** Returns a codec for UDP packets with the current keys. */
    PacketCodec newPacketCodec() {
        return new PacketCodec(wire, newEncryptor());
    }

    private Encryptor newEncryptor() {
        return new Encryptor(keys, new SecureRandom());
    }

    /**
     * Returns the state of the member at this address.
     *
     * @throws IOException if there is no valid response; the message suggests a remedy
     */
    PushPull pushPull(InetSocketAddress address) throws IOException {
        return pushPull(address, Bytes.EMPTY);
    }

    /** Like {@link #pushPull}, but the member then advances its Lamport clock of joins and leaves to this time. */
    PushPull advanceClock(InetSocketAddress address, long time) throws IOException {
        return pushPull(address, new PushPullState(time, 0, 0, Map.of(), List.of(), List.of()).encode());
    }

    private PushPull pushPull(InetSocketAddress address, Bytes serfState) throws IOException {
        String member = SerfState.format(address);
        // Before connecting: loading the codec may take longer than a member waits for a request.
        StreamCodec codec = new StreamCodec(wire, newEncryptor());
        Bytes request = codec.encode(new PushPull(false, List.of(), serfState), true);
        try (Socket socket = new Socket()) {
            socket.connect(address, TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write(request.array());
            StreamDecoder decoder = new StreamDecoder(codec, true);
            byte[] buffer = new byte[1 << 16];
            long start = System.nanoTime();
            while (true) {
                if (System.nanoTime() - start > MAX_RESPONSE_NANOS)
                    throw new IOException(member + " did not finish its response in time");
                int count = socket.getInputStream().read(buffer);
                if (count < 0)
                    throw new IOException(member + " closed the connection: "
                            + (mayHaveRotated() ? ROTATED : "it is not a Serf agent, or its key or label differs"));
                switch (decoder.feed(ByteBuffer.wrap(buffer, 0, count))) {
                    case Outcome.Complete(PushPull state) -> {
                        hasResponded = true;
                        return state;
                    }
                    case Outcome.Complete(var other) ->
                        throw new IOException(member + " sent an unexpected response: " + other);
                    case Outcome.Invalid(String reason, String reply) ->
                        throw new IOException(member + " sent an unreadable response (" + reason + "): "
                                + (mayHaveRotated() ? ROTATED : "see --key-file and --label"));
                    case Outcome.More more -> {}
                }
            }
        } catch (ConnectException e) {
            throw new IOException("nothing listens at " + member, e);
        } catch (SocketTimeoutException e) {
            throw new IOException(member + " did not respond within " + TIMEOUT_MILLIS / 1000 + " s", e);
        } catch (java.net.SocketException e) {
            throw new IOException(member + " cannot be reached (" + e.getMessage() + ")", e);
        }
    }

    private boolean mayHaveRotated() {
        return hasResponded && keyFile != null;
    }
}
