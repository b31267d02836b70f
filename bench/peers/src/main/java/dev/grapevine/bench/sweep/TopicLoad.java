package dev.grapevine.bench.sweep;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** Publishes to random topics, to all of which the other members subscribe. */
final class TopicLoad implements Load {
    private static final int MAX_PENDING = 4096;

    private final Trial trial;
    private final List<Topic<byte[]>> topics;
    private final int window;
    private final Semaphore room;
    private final int deliveriesPerMessage;
    private final AtomicLong deliveries = new AtomicLong();

    TopicLoad(Trial trial, List<Grapevine> nodes) {
        this.trial = trial;
        window = Math.min(MAX_PENDING, WINDOW_BYTES / trial.get(Parameter.SIZE));
        room = new Semaphore(window);
        deliveriesPerMessage = (nodes.size() - 1) * trial.get(Parameter.SUBSCRIBERS);
        topics = topics(nodes.getFirst());
        for (Grapevine node : nodes.subList(1, nodes.size()))
            for (Topic<byte[]> topic : topics(node))
                for (int i = 0; i < trial.get(Parameter.SUBSCRIBERS); i++) topic.onMessage(message -> delivered());
    }

    private List<Topic<byte[]>> topics(Grapevine node) {
        TopicOptions fifo = TopicOptions.DEFAULT.withGuarantee(Guarantee.FIFO);
        return IntStream.range(0, trial.get(Parameter.TOPICS))
                .mapToObj(i -> node.topic("topic-" + i, Codec.BYTES, fifo))
                .toList();
    }

    private void delivered() {
        if (deliveries.incrementAndGet() % deliveriesPerMessage == 0) room.release();
    }

    @Override
    public long run(BooleanSupplier goesOn) {
        return Load.repeat(goesOn, () -> {
            room.acquireUninterruptibly();
            Load.any(topics).publish(Load.payload(trial)).join();
        });
    }

    /** Never returns if a message is lost, so that the trial times out. */
    @Override
    public void drain() {
        room.acquireUninterruptibly(window);
        room.release(window);
    }
}
