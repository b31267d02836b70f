package dev.grapevine.bench.flow;

import io.aeron.Aeron;
import io.aeron.FragmentAssembler;
import io.aeron.Publication;
import io.aeron.Subscription;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.ThreadingMode;
import java.nio.file.Path;
import java.util.Objects;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.UnsafeBuffer;
import org.jspecify.annotations.Nullable;

/** Reliable UDP to several destinations, with Aeron's default datagrams of 1,408 bytes. Its threads poll, so idle time costs CPU. */
final class AeronPeer implements Peer {
    private static final String CHANNEL = "aeron:udp?control=127.0.0.1:18300|control-mode=dynamic";
    private final Aeron aeron;
    private final @Nullable Publication publication;
    private final UnsafeBuffer view = new UnsafeBuffer(new byte[0]);
    private final IdleStrategy idle = idle();

    AeronPeer(int index, Path work) {
        MediaDriver driver = MediaDriver.launch(new MediaDriver.Context()
                .aeronDirectoryName(work.resolve("aeron" + index).toString())
                .dirDeleteOnStart(true)
                .threadingMode(ThreadingMode.SHARED)
                .sharedIdleStrategy(idle())
                .socketRcvbufLength(2 << 20)
                .socketSndbufLength(2 << 20)
                .initialWindowLength(2 << 20));
        aeron = Aeron.connect(new Aeron.Context().aeronDirectoryName(driver.aeronDirectoryName()));
        publication = index == 0 ? aeron.addExclusivePublication(CHANNEL + "|fc=min|term-length=8m", 1) : null;
    }

    private static IdleStrategy idle() {
        return new BackoffIdleStrategy(0, 0, 50_000, 1_000_000);
    }

    @Override
    public int members() {
        return NO_MEMBER_LIST;
    }

    @Override
    public void leave() {
        aeron.close();
    }

    @Override
    public void subscribe(Listener listener) throws InterruptedException {
        if (publication != null) return;
        Subscription subscription = aeron.addSubscription(CHANNEL + "|endpoint=127.0.0.1:0", 1);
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
