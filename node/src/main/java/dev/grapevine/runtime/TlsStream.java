package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Input;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * The TLS layer of one {@link Connection}. The handshake runs on other threads, one step at a time, during which the
 * connection does not read. Records are encrypted and decrypted on the event loop, in buffers that its connections share.
 */
final class TlsStream {
    /** The JDK accepts records of twice the standard's size. */
    static final int MAX_RECORD_BYTES = 34 << 10;

    private static final int HANDSHAKE_RECORD = 22; // RFC 8446, section 5.1
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);
    private static final SecureRandom RANDOM = new SecureRandom();

    private static final class Buffers {
        final ByteBuffer decrypted = ByteBuffer.allocate(DriverSettings.MAX_READ_BYTES + MAX_RECORD_BYTES);
        final ByteBuffer encrypted = ByteBuffer.allocate(DriverSettings.MAX_READ_BYTES + MAX_RECORD_BYTES);
    }

    private final Connection connection;
    private final MachineRunner runner;
    private final StreamTls settings;
    private final long id;
    private final Address remote;
    private final Buffers buffers;

    private ByteBuffer partialRecord = EMPTY;
    private @Nullable TlsHandshake handshake; // belongs to the running step
    private @Nullable SSLEngine engine; // once the handshake is complete
    private boolean hasStarted;
    private boolean isBusy;
    private boolean hasFailed;

    TlsStream(Connection connection, MachineRunner runner, StreamTls settings, long id, Address remote) {
        this.connection = connection;
        this.runner = runner;
        this.settings = settings;
        this.id = id;
        this.remote = remote;
        buffers = runner.loop.shared(Buffers.class, Buffers::new);
    }

    boolean isSecured() {
        return engine != null;
    }

    boolean isBusy() {
        return isBusy;
    }

    /** Returns whether these are the first bytes of an accepted stream without TLS, which the machine decides on. */
    boolean isBypassedBy(ByteBuffer received) {
        return !hasStarted
                && !isDialed()
                && !settings.isTransparent()
                && received.get(received.position()) != HANDSHAKE_RECORD;
    }

    private boolean isDialed() {
        return id > 0;
    }

    // ---- handshake

    void onConnected() {
        if (!settings.isTransparent()) runner.deliver(new Input.StreamConnected(id));
        startStep(EMPTY);
    }

    private void startStep(ByteBuffer received) {
        hasStarted = true;
        isBusy = true;
        connection.updateInterestOps();
        try {
            SharedThreads.handshakes().execute(() -> step(received));
        } catch (OutOfMemoryError e) { // the process's limit of threads, which must not end an event loop
            connection.fail(CloseReason.OVERLOADED);
        }
    }

    private void step(ByteBuffer received) {
        if (!connection.isOpen()) return;
        TlsHandshake running = handshake == null ? new TlsHandshake(settings.newEngine(), isDialed()) : handshake;
        handshake = running;
        ByteBuffer reply = running.step(received);
        if (running.isComplete() && !settings.isTransparent()) running.identifyPeer(settings);
        runner.loop.submit(() -> endStep(running, reply, received));
    }

    private void endStep(TlsHandshake stepped, ByteBuffer reply, ByteBuffer rest) {
        isBusy = false;
        connection.updateInterestOps();
        if (!connection.isOpen()) return;
        connection.writeRaw(reply);
        SSLException failure = stepped.failure();
        if (failure != null) {
            fail(failure);
            return;
        }
        partialRecord = copy(rest);
        if (stepped.isComplete()) onSecured(stepped.engine, stepped.peer(), rest);
    }

    private void onSecured(SSLEngine secured, @Nullable PeerIdentity peer, ByteBuffer rest) {
        engine = secured;
        writeHandshakeRecords();
        connection.writeBatch();
        if (peer != null) runner.deliver(new Input.StreamSecured(id, peer, ProcessSecret.generate(RANDOM)));
        else if (isDialed()) runner.deliver(new Input.StreamConnected(id));
        onBytes(rest);
    }

    private void fail(SSLException failure) {
        hasFailed = true;
        String peer = isDialed() ? remote.toString() : remote.host();
        runner.publish(new RuntimeEvent.TlsFailed(remote, settings.describe(peer, failure), isDialed()));
        runner.counters.add(Counter.TCP_CONNECTIONS_FAILED, 1);
        connection.close();
    }

    // ---- records

    /** Returns the bytes that must precede the next ones that are passed to {@link #onBytes}. */
    ByteBuffer partialRecord() {
        return partialRecord.duplicate();
    }

    void onBytes(ByteBuffer received) {
        if (engine == null) {
            startStep(copy(received));
            return;
        }
        ByteBuffer plain = buffers.decrypted.clear();
        try {
            while (received.hasRemaining() && engine.unwrap(received, plain).bytesConsumed() > 0) {
                // Session tickets and key updates.
                while (engine.getHandshakeStatus() == HandshakeStatus.NEED_TASK)
                    engine.getDelegatedTask().run();
                if (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) writeHandshakeRecords();
            }
        } catch (SSLException e) {
            fail(e);
        }
        partialRecord = copy(received);
        if (plain.position() > 0 && connection.isOpen()) runner.deliver(new Input.StreamBytes(id, plain.flip()));
        if (engine.isInboundDone()) connection.close();
    }

    private void writeHandshakeRecords() {
        write(new ByteBuffer[0], 0);
    }

    void write(ByteBuffer[] plain, int sizeBytes) {
        if (engine == null || hasFailed || !connection.isOpen()) return;
        int remaining = sizeBytes;
        ByteBuffer records = buffers.encrypted.clear();
        try {
            while (remaining > 0 || engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
                SSLEngineResult result = engine.wrap(plain, records);
                if (result.bytesProduced() == 0) throw new SSLException("the session has ended");
                remaining -= result.bytesConsumed();
                if (records.remaining() >= MAX_RECORD_BYTES) continue;
                connection.writeRaw(records.flip());
                records.clear();
            }
            if (records.position() > 0) connection.writeRaw(records.flip());
        } catch (SSLException e) {
            fail(e);
        }
    }

    private static ByteBuffer copy(ByteBuffer bytes) {
        return bytes.hasRemaining()
                ? ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip()
                : EMPTY;
    }
}
