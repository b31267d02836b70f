package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Input;
import dev.grapevine.internal.DeadlineHeap;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One non-blocking TCP connection, with its send buffer and half-close state. */
final class Connection implements LoopHandler {
    private static final int READ_BATCH = 4;
    private static final int MAX_BATCH_BYTES = 16 << 10; // the payload of a TLS record
    // Closing a socket with unread data sends a TCP reset, which can make the peer lose our last bytes. So after a
    // close we keep reading and discarding for this long (lingering close).
    private static final long LINGER_NANOS = 1_000_000_000;

    private final TcpSockets transport;
    private final MachineRunner runner;
    private final EventLoop loop;
    private final long id;
    private final SocketChannel channel;
    private final DeadlineHeap.Alarm<LoopHandler> alarm = new DeadlineHeap.Alarm<>(this);
    private final ArrayDeque<ByteBuffer> sendBuffer = new ArrayDeque<>();
    private @Nullable SelectionKey key;
    private @Nullable TlsStream tls;
    private final List<ByteBuffer> batch = new ArrayList<>(); // written during this pass of the loop
    private int batchBytes;
    private long bufferedBytes;
    private long lastActivityNanos;
    private boolean connecting;
    private boolean halfCloseRequested; // the machine requested a half-close
    private boolean outputShutDown; // output is shut down
    private boolean peerEnded;
    private volatile boolean closing; // the machine or TLS requested a close
    private boolean detached; // the machine gets no more inputs for this connection
    private boolean drainedReported;

    Connection(TcpSockets transport, long id, SocketChannel channel, Address remote, boolean connecting) {
        this.transport = transport;
        this.runner = transport.runner;
        this.loop = runner.loop;
        this.id = id;
        this.channel = channel;
        this.connecting = connecting;
        this.lastActivityNanos = System.nanoTime();
        StreamTls settings = runner.settings.tls;
        if (settings != null && (id < 0 || settings.dials())) tls = new TlsStream(this, runner, settings, id, remote);
    }

    /** Returns whether it has neither failed nor been asked to close. Thread-safe. */
    boolean isOpen() {
        return !closing && channel.isOpen();
    }

    void register() throws IOException {
        key = loop.register(channel, connecting ? SelectionKey.OP_CONNECT : SelectionKey.OP_READ, this);
        if (!connecting) scheduleIdleTimeout();
    }

    void connectWithin(long timeoutNanos) {
        loop.deadlines.set(alarm, System.nanoTime() + timeoutNanos);
    }

    @Override
    public void onReady(int operations) {
        // The deadline may have finished the connect while the key waited in the loop's queue.
        if ((operations & SelectionKey.OP_CONNECT) != 0 && connecting) finishConnect();
        if ((operations & SelectionKey.OP_WRITE) != 0 && channel.isOpen()) flush();
        if ((operations & SelectionKey.OP_READ) != 0 && channel.isOpen()) read();
    }

    @Override
    public void onDeadline(long nowNanos) {
        long idleNanos = runner.settings.streamIdleNanos;
        if (detached) {
            discard();
        } else if (connecting) {
            finishConnect(); // a busy loop may not have seen yet that it succeeded
            if (connecting && channel.isOpen()) fail(CloseReason.TIMED_OUT);
        } else if (nowNanos - lastActivityNanos >= idleNanos) {
            fail(CloseReason.TIMED_OUT);
        } else {
            loop.deadlines.set(alarm, lastActivityNanos + idleNanos);
        }
    }

    /** The small writes of one pass of the loop share a system call and a TLS record, which cost more than their bytes. */
    void write(ByteBuffer bytes) {
        if (tls != null && closing) return; // the machine may not have heard of it yet
        if (closing || halfCloseRequested) throw new IllegalStateException("stream " + id + ": write after close");
        batchBytes += bytes.remaining();
        if (batchBytes >= MAX_BATCH_BYTES && !isHandshaking()) {
            batch.add(bytes);
            writeBatch();
        } else {
            if (batch.isEmpty()) loop.writeLater(this);
            batch.add(ByteBuffer.allocate(bytes.remaining()).put(bytes).flip());
        }
    }

    private boolean isHandshaking() {
        return tls != null && !tls.isSecured();
    }

    void writeBatch() {
        if (batch.isEmpty() || isHandshaking()) return;
        ByteBuffer[] parts = batch.toArray(ByteBuffer[]::new);
        int sizeBytes = batchBytes;
        batch.clear();
        batchBytes = 0;
        if (tls != null) tls.write(parts, sizeBytes);
        else if (sizeBytes > loop.outgoing.capacity()) for (ByteBuffer part : parts) writeRaw(part);
        else {
            ByteBuffer joined = loop.outgoing.clear();
            for (ByteBuffer part : parts) joined.put(part);
            writeRaw(joined.flip());
        }
    }

    void writeRaw(ByteBuffer bytes) {
        if (!isOpen()) return;
        int sizeBytes = bytes.remaining();
        if (!connecting && sendBuffer.isEmpty() && !send(bytes)) return;
        if (bytes.hasRemaining()) {
            ByteBuffer copy = ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
            sendBuffer.add(copy);
            bufferedBytes += copy.remaining();
            if (bufferedBytes > runner.settings.maxBufferedBytes) fail(CloseReason.OVERLOADED);
            else updateInterestOps();
        } else if (sizeBytes > 0) {
            reportDrained();
        }
    }

    void end() {
        writeBatch();
        halfCloseRequested = true;
        if (!connecting && sendBuffer.isEmpty() && channel.isOpen()) shutOutput();
    }

    void close() {
        writeBatch();
        if (!isOpen()) return;
        closing = true;
        if (connecting || sendBuffer.isEmpty()) finishClose();
        else updateInterestOps();
    }

    private void finishConnect() {
        try {
            if (!channel.finishConnect()) return;
        } catch (IOException e) {
            fail(TcpSockets.reason(e));
            return;
        }
        connecting = false;
        lastActivityNanos = System.nanoTime();
        scheduleIdleTimeout();
        onConnected();
        if (channel.isOpen()) flush();
    }

    void onConnected() {
        if (tls != null) tls.onConnected();
        else runner.deliver(new Input.StreamConnected(id));
    }

    /** Writes the buffered bytes, then performs a requested half-close or close. */
    private void flush() {
        boolean hadData = !sendBuffer.isEmpty();
        for (ByteBuffer first; (first = sendBuffer.peek()) != null; ) {
            int before = first.remaining();
            if (!send(first)) return;
            bufferedBytes -= before - first.remaining();
            if (first.hasRemaining()) {
                updateInterestOps();
                return;
            }
            sendBuffer.remove();
        }
        updateInterestOps();
        if (closing) finishClose();
        else if (halfCloseRequested) shutOutput();
        else if (hadData) reportDrained();
    }

    /** Writes as much as the socket accepts. Returns false if the connection failed. */
    private boolean send(ByteBuffer bytes) {
        try {
            int sent = bytes.isDirect() ? channel.write(bytes) : writeCopy(bytes);
            if (sent > 0) {
                lastActivityNanos = System.nanoTime();
                runner.counters.add(Counter.TCP_BYTES_OUT, sent);
            }
            return true;
        } catch (IOException e) {
            fail(CloseReason.RESET);
            return false;
        }
    }

    /** The JDK would copy the bytes to a direct buffer that is as large, and that the calling thread keeps. */
    private int writeCopy(ByteBuffer bytes) throws IOException {
        int start = bytes.position();
        ByteBuffer copy = loop.outgoing;
        do {
            int size = Math.min(bytes.remaining(), copy.capacity());
            copy.clear().put(0, bytes, bytes.position(), size).limit(size);
            bytes.position(bytes.position() + channel.write(copy));
        } while (bytes.hasRemaining() && !copy.hasRemaining());
        return bytes.position() - start;
    }

    private void read() {
        ByteBuffer received = loop.received;
        int readBytes = runner.settings.readBytes;
        for (int i = 0; i < READ_BATCH; i++) {
            if (isPaused()) return;
            received.clear().limit(readBytes);
            if (tls != null && !closing) received.put(tls.partialRecord());
            int count;
            try {
                count = channel.read(received);
            } catch (IOException e) {
                if (detached) discard();
                else fail(CloseReason.RESET);
                return;
            }
            if (count < 0) {
                onPeerEnded();
                return;
            }
            if (count == 0) return;
            if (closing) continue; // discarded
            lastActivityNanos = System.nanoTime();
            runner.counters.add(Counter.TCP_BYTES_IN, count);
            boolean mayHaveMore = !received.hasRemaining();
            received.flip();
            if (tls != null && tls.isBypassedBy(received)) tls = null;
            if (tls != null) tls.onBytes(received);
            else runner.deliver(new Input.StreamBytes(id, received));
            if (!channel.isOpen() || !mayHaveMore) return;
        }
        // The selector is level-triggered, so the next pass reads the rest.
    }

    private void onPeerEnded() {
        peerEnded = true;
        if (detached) {
            discard();
        } else if (outputShutDown) {
            discard();
            reportClosed(CloseReason.REMOTE);
        } else {
            updateInterestOps();
            if (!closing) runner.deliver(new Input.StreamEnded(id));
        }
    }

    private void shutOutput() {
        if (outputShutDown) return;
        outputShutDown = true;
        try {
            channel.shutdownOutput();
        } catch (IOException e) {
            fail(CloseReason.RESET);
            return;
        }
        if (peerEnded && !detached) {
            discard();
            reportClosed(CloseReason.REMOTE);
        }
    }

    /**
     * Completes a close once the send buffer is empty: notifies the machine, and lingers if the peer is still sending.
     */
    private void finishClose() {
        detached = true;
        runner.deliverLater(new Input.StreamClosed(id, CloseReason.LOCAL));
        if (connecting || peerEnded) {
            discard();
            return;
        }
        try {
            if (!outputShutDown) channel.shutdownOutput();
        } catch (IOException e) {
            discard();
            return;
        }
        updateInterestOps();
        loop.deadlines.set(alarm, System.nanoTime() + LINGER_NANOS);
    }

    void fail(CloseReason reason) {
        runner.counters.add(Counter.TCP_CONNECTIONS_FAILED, 1);
        discard();
        reportClosed(reason);
    }

    private void reportClosed(CloseReason reason) {
        if (detached) return;
        detached = true;
        runner.deliverLater(new Input.StreamClosed(id, closing ? CloseReason.LOCAL : reason));
    }

    private void discard() {
        loop.deadlines.remove(alarm);
        sendBuffer.clear();
        TcpSockets.closeQuietly(channel);
        loop.wake(); // the selector closes the socket
        transport.remove(id);
    }

    /** Closes the socket without notifying the machine, which has stopped. */
    void abandon() {
        detached = true;
        writeBatch();
        discard();
    }

    /** Like {@link #abandon}, for a machine that lives on. */
    void reset() {
        reportClosed(CloseReason.RESET);
        abandon();
    }

    private void reportDrained() {
        if (drainedReported) return;
        drainedReported = true;
        loop.defer(() -> {
            drainedReported = false;
            // If more was written meanwhile, a later call reports it.
            if (!detached && !closing && !halfCloseRequested && sendBuffer.isEmpty() && batch.isEmpty())
                runner.deliver(new Input.StreamDrained(id));
        });
    }

    private void scheduleIdleTimeout() {
        loop.deadlines.set(alarm, lastActivityNanos + runner.settings.streamIdleNanos);
    }

    private boolean isPaused() {
        return tls != null && tls.isBusy() && !closing;
    }

    void updateInterestOps() {
        if (key == null || !key.isValid() || connecting) return;
        int operations = (peerEnded || isPaused() ? 0 : SelectionKey.OP_READ)
                | (sendBuffer.isEmpty() ? 0 : SelectionKey.OP_WRITE);
        if (key.interestOps() == operations) return;
        key.interestOps(operations);
        loop.wake();
    }
}
