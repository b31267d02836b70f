package dev.grapevine.bench.sweep;

import dev.grapevine.bench.harness.Callers;
import dev.grapevine.bench.library.Peer;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/** Publishes to random topics, to all of which the other members subscribe. */
final class TopicLoad implements Load {
    private static final int MAX_PENDING = 4096;

    private final Trial trial;
    private final List<Peer.Topic> topics;
    private final int window;
    private final Semaphore room;
    private final int deliveriesPerMessage;
    private final AtomicLong deliveries = new AtomicLong();

    TopicLoad(Trial trial, List<Peer> members) throws Exception {
        this.trial = trial;
        window = Math.min(MAX_PENDING, WINDOW_BYTES / trial.get(Parameter.SIZE));
        room = new Semaphore(window);
        deliveriesPerMessage = (members.size() - 1) * trial.get(Parameter.SUBSCRIBERS);
        topics = topics(members.getFirst());
        for (Peer member : members.subList(1, members.size()))
            for (Peer.Topic topic : topics(member))
                for (int i = 0; i < trial.get(Parameter.SUBSCRIBERS); i++)
                    topic.subscribe((message, offset) -> delivered());
    }

    private List<Peer.Topic> topics(Peer member) {
        return IntStream.range(0, trial.get(Parameter.TOPICS))
                .mapToObj(i -> member.topic("topic-" + i))
                .toList();
    }

    private void delivered() {
        if (deliveries.incrementAndGet() % deliveriesPerMessage == 0) room.release();
    }

    @Override
    public long runUntil(long endNanos) throws Exception {
        return Callers.repeat(endNanos, () -> {
            room.acquireUninterruptibly();
            Callers.any(topics).publishAndWait(trial.payload());
        });
    }

    /** Never returns if a message is lost, so that the trial times out. */
    @Override
    public void drain() {
        room.acquireUninterruptibly(window);
        room.release(window);
    }
}
