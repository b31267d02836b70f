package dev.grapevine.bench.flow;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.TlsOptions;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.bench.peers.BenchTls;
import dev.grapevine.core.Guarantee;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** A FIFO topic and an LWW map, with default settings. */
final class GrapevinePeer implements Peer {
    private static final int FIRST_PORT = 17_700;

    private final Grapevine node;
    private final Topic<byte[]> topic;
    private final LwwMap<byte[]> map;
    private final boolean awaitsPublish;
    private final PendingWrites writes = new PendingWrites();
    private final AtomicLong suspicions = new AtomicLong();

    GrapevinePeer(Library variant, int index, Path work) throws IOException, GeneralSecurityException {
        Grapevine.Builder builder = Grapevine.builder("m" + index).bind("127.0.0.1:" + (FIRST_PORT + index));
        if (index > 0) builder.seeds("127.0.0.1:" + FIRST_PORT);
        if (variant == Library.ENCRYPTED) builder.encryptionKey("a key for this benchmark alone..".getBytes(UTF_8));
        if (variant == Library.TLS) builder.tls(TlsOptions.of(BenchTls.context(work)));
        awaitsPublish = variant == Library.AWAITED;
        node = builder.start();
        node.onMember(change -> {
            switch (change.kind()) {
                // A listener that lags gets only the last change of a member.
                case SUSPECTED, REFUTED, FAILED, RETURNED -> suspicions.incrementAndGet();
                default -> {}
            }
        });
        topic = node.topic("flow", Codec.BYTES, TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO));
        map = node.state().lwwMap("flow", Codec.BYTES);
    }

    @Override
    public int members() {
        return node.liveMembers();
    }

    @Override
    public void leave() {
        node.close();
    }

    @Override
    public long suspicions() {
        return suspicions.get();
    }

    @Override
    public void subscribe(Listener listener) {
        topic.onMessage(message -> listener.arrived(message.value(), 0));
    }

    @Override
    public void publish(byte[] message) {
        CompletableFuture<?> published = topic.publish(message);
        if (awaitsPublish) published.join();
    }

    @Override
    public void put(String key, byte[] value) {
        writes.add(map.put(key, value));
    }

    @Override
    public byte @Nullable [] get(String key) {
        return map.get(key).orElse(null);
    }

    @Override
    public int entries() {
        return node.state().status().size();
    }
}
