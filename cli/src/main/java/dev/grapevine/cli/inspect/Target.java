package dev.grapevine.cli.inspect;

import dev.grapevine.cli.output.Keys;
import dev.grapevine.cli.output.Output;
import dev.grapevine.recording.RecordingException;
import dev.grapevine.stack.InspectionReport;
import dev.grapevine.wire.KeyRing;
import dev.grapevine.wire.MalformedPacketException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The node that a command asks. */
final class Target {
    private static final int DEFAULT_PORT = 7946;
    private static final int TIMEOUT_MILLIS = 5_000;
    private static final int CLOSING_MILLIS = 200;

    @Option(
            names = "--at",
            paramLabel = "HOST[:PORT]",
            description = "Any node of the cluster (default: ${DEFAULT-VALUE}).")
    private String at = "127.0.0.1:" + DEFAULT_PORT;

    @Option(names = "--cluster", paramLabel = "NAME", description = "The cluster's name (default: ${DEFAULT-VALUE}).")
    private String cluster = "default";

    @Mixin
    private Keys keys = new Keys();

    /**
     * Asks the node about one member, or about all if {@code member} is empty.
     *
     * @throws IOException if there is no answer; the message says what to do
     */
    InspectionReport ask(String member, Output output) throws IOException {
        List<byte[]> given = keys.all(output);
        KeyRing ring = given.isEmpty() ? null : KeyRing.of(given.getFirst());
        InetSocketAddress address = output.address(at, DEFAULT_PORT);
        Inquiry inquiry = new Inquiry(cluster, ring, new SecureRandom().nextLong(), member);
        boolean greeted = false;
        try (Socket socket = new Socket()) {
            socket.connect(address, TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            byte[] piece = new byte[1 << 16];
            while (true) {
                socket.getOutputStream().write(inquiry.next());
                int count = socket.getInputStream().read(piece);
                if (count < 0) throw new IOException(hungUp(address, refusal(ring != null, greeted)));
                greeted = true;
                InspectionReport report = inquiry.received(ByteBuffer.wrap(piece, 0, count));
                if (report != null) return report;
            }
        } catch (SocketTimeoutException silent) {
            throw new IOException(at + " does not answer within " + TIMEOUT_MILLIS / 1000 + " s");
        } catch (ConnectException refused) {
            throw new IOException("nothing listens at " + at + " (" + refused.getMessage() + ")");
        } catch (SocketException reset) {
            throw new IOException(hungUp(address, at + " broke the connection (" + reset.getMessage() + ")"));
        } catch (MalformedPacketException foreign) {
            throw new IOException(
                    switch (foreign.reason()) {
                        case OTHER_CLUSTER ->
                            at + " belongs to another cluster than \"" + cluster + "\": see --cluster";
                        case ENCRYPTION_MISMATCH -> at + " wants the cluster's key: set " + Keys.VARIABLE;
                        default -> at + " does not speak Grapevine's protocol, or another version of it";
                    });
        } catch (RecordingException different) {
            throw new IOException(at + " runs another version of Grapevine");
        }
    }

    /** A node that has just stopped also hangs up. */
    private String hungUp(InetSocketAddress address, String otherwise) {
        try (Socket again = new Socket()) {
            again.connect(address, TIMEOUT_MILLIS);
            // Its port may close a moment after its connections, which resets this one.
            again.setSoTimeout(CLOSING_MILLIS);
            again.getInputStream().read();
            return otherwise;
        } catch (SocketTimeoutException open) {
            return otherwise;
        } catch (IOException gone) {
            return "nothing listens at " + at + " any more";
        }
    }

    private String refusal(boolean sealed, boolean greeted) {
        if (!sealed) return at + " refuses the question: is its cluster called \"" + cluster + "\"? See --cluster";
        return at + (greeted ? " does not know this key" : " has no key: unset " + Keys.VARIABLE);
    }
}
