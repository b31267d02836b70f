package dev.grapevine.bench.peers;

import dev.grapevine.bench.library.JvmOptions;
import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.library.Placement;
import io.aeron.Aeron;
import io.aeron.FragmentAssembler;
import io.aeron.Publication;
import io.aeron.Subscription;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import java.util.Objects;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/** Reliable UDP to several destinations, with Aeron's default datagrams of 1,408 bytes. Its threads poll, so idle time costs CPU. */
@JvmOptions({"--add-opens=java.base/sun.nio.ch=ALL-UNNAMED", "--add-opens=java.base/java.util.zip=ALL-UNNAMED"})
public final class AeronPeer implements Peer, Peer.Topic {
    private final String channel;
    private final Aeron aeron;
    private final @Nullable Publication publication;
    private final UnsafeBuffer view = new UnsafeBuffer(new byte[0]);
    private final IdleStrategy idle = idle();

    public AeronPeer(Library variant, Placement placement) {
        channel = "aeron:udp?control=" + placement.seed() + "|control-mode=dynamic";
        MediaDriver driver = MediaDriver.launch(new MediaDriver.Context()
                .aeronDirectoryName(
                        placement.directory().resolve(placement.name()).toString())
                .dirDeleteOnStart(true)
                .threadingMode(ThreadingMode.SHARED)
                .sharedIdleStrategy(idle())
                .socketRcvbufLength(2 << 20)
                .socketSndbufLength(2 << 20)
                .initialWindowLength(2 << 20));
        aeron = Aeron.connect(new Aeron.Context().aeronDirectoryName(driver.aeronDirectoryName()));
        publication =
                placement.index() == 0 ? aeron.addExclusivePublication(channel + "|fc=min|term-length=8m", 1) : null;
    }

    private static IdleStrategy idle() {
        return new BackoffIdleStrategy(0, 0, 50_000, 1_000_000);
    }

    @Override
    public void leave() {
        aeron.close();
    }

    @Override
    public Topic topic(String name) {
        return this;
    }

    @Override
    public void subscribe(Listener listener) throws InterruptedException {
        if (publication != null) return;
        Subscription subscription = aeron.addSubscription(channel + "|endpoint=127.0.0.1:0", 1);
        FragmentAssembler handler = new FragmentAssembler((buffer, offset, length, header) -> {
            byte[] message = new byte[length];
            buffer.getBytes(offset, message);
            listener.arrived(message, 0);
        });
        Thread.ofPlatform().daemon().start(() -> {
            while (!subscription.isClosed()) idle.idle(subscription.poll(handler, 256));
        });
        while (!subscription.isConnected()) Thread.sleep(10);
    }

    @Override
    public void publish(byte[] message) {
        view.wrap(message);
        Publication out = Objects.requireNonNull(publication, "only the first member publishes");
        for (idle.reset(); out.offer(view) < 0; ) idle.idle();
    }
}
