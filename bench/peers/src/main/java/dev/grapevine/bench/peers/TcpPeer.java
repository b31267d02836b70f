package dev.grapevine.bench.peers;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.library.Placement;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** The upper bound: a connection to each member, writes of up to 128 KiB, an array for each delivery. Nothing is kept or repaired. */
public final class TcpPeer implements Peer, Peer.Topic {
    private final List<SocketChannel> members = new CopyOnWriteArrayList<>();
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(132 << 10);
    private final @Nullable SocketChannel publisher;

    public TcpPeer(Library variant, Placement placement) throws IOException {
        InetSocketAddress first = new InetSocketAddress(Placement.HOST, placement.firstPort());
        if (placement.index() > 0) {
            publisher = SocketChannel.open(first);
            return;
        }
        publisher = null;
        ServerSocketChannel server = ServerSocketChannel.open().bind(first);
        Thread.ofPlatform().daemon().start(() -> {
            try {
                while (members.size() < placement.count() - 1)
                    members.add(server.accept().setOption(StandardSocketOptions.TCP_NODELAY, true));
            } catch (IOException failed) {
                throw new UncheckedIOException(failed);
            }
        });
    }

    @Override
    public int members() {
        return publisher == null && members.isEmpty() ? 1 : NO_MEMBER_LIST;
    }

    @Override
    public void leave() {}

    @Override
    public Topic topic(String name) {
        return this;
    }

    @Override
    public void subscribe(Listener listener) {
        SocketChannel connection = publisher;
        if (connection == null) return;
        Thread.ofPlatform().daemon().start(() -> {
            try {
                while (connection.read(buffer) >= 0) {
                    buffer.flip();
                    while (buffer.remaining() >= 4 && buffer.remaining() >= 4 + buffer.getInt(buffer.position())) {
                        byte[] message = new byte[buffer.getInt()];
                        buffer.get(message);
                        listener.arrived(message, 0);
                    }
                    buffer.compact();
                }
            } catch (IOException ended) {
                // The run is over.
            }
        });
    }

    @Override
    public void publish(byte[] message) {
        if (buffer.remaining() < 4 + message.length) flush();
        buffer.putInt(message.length).put(message);
    }

    @Override
    public void flush() {
        buffer.flip();
        for (SocketChannel member : List.copyOf(members)) {
            try {
                for (buffer.position(0); buffer.hasRemaining(); ) member.write(buffer);
            } catch (IOException left) {
                members.remove(member);
            }
        }
        buffer.clear();
    }
}
