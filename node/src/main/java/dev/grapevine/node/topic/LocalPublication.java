package dev.grapevine.node.topic;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.RejectedException;
import dev.grapevine.Topic;
import dev.grapevine.core.Guarantee;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.node.health.FailingOperations;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.runtime.Driver;
import dev.grapevine.topic.TopicCommand;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Polls the acknowledgements of the batch that a message was sent in. */
final class LocalPublication implements Topic.Publication {
    private static final long MIN_POLL_NANOS = 4_000_000;
    private static final long MAX_POLL_NANOS = 1_000_000_000;

    private final TopicId topic;
    private final long sequence;
    private final CompletableFuture<TopicCommand.Published> batch;
    private final Driver driver;
    private final FailingOperations operations;

    LocalPublication(
            TopicId topic,
            long sequence,
            CompletableFuture<TopicCommand.Published> batch,
            Driver driver,
            FailingOperations operations) {
        this.operations = operations;
        this.topic = topic;
        this.batch = batch;
        this.sequence = sequence;
        this.driver = driver;
    }

    @Override
    public long sequence() {
        return sequence;
    }

    @Override
    public CompletableFuture<Topic.Delivery> delivery() {
        return count().thenApply(
                        now -> new Topic.Delivery(now.members() - now.missing().size(), now.members()));
    }

    private CompletableFuture<TopicCommand.Delivery> count() {
        return batch.thenComposeAsync(
                sent -> driver.command(
                        new TopicCommand.CountDeliveries(
                                sent.publisher(), sent.end().number()),
                        TopicCommand.Delivery.class::cast),
                driver.executor());
    }

    @Override
    public CompletableFuture<Topic.Delivery> deliveredToAll(Duration timeout) {
        long timeoutNanos = Waits.toNanos(timeout);
        if (topic.options().guarantee() == Guarantee.BEST_EFFORT)
            return driver.failed(new RejectedException(
                    RejectionReason.UNSUPPORTED, "BEST_EFFORT messages are not acknowledged; use RELIABLE or FIFO"));
        long startNanos = driver.nowNanos();
        return count().thenCompose(now -> poll(now, startNanos, timeoutNanos))
                .whenComplete((delivery, error) ->
                        operations.onDelivery(topic.name(), error, driver.nowNanos() - startNanos));
    }

    private CompletableFuture<Topic.Delivery> poll(TopicCommand.Delivery last, long startNanos, long timeoutNanos) {
        if (last.missing().isEmpty() && !last.isJoining())
            return CompletableFuture.completedFuture(new Topic.Delivery(last.members(), last.members()));
        long waitedNanos = driver.nowNanos() - startNanos;
        if (waitedNanos >= timeoutNanos) throw notDelivered("within " + timeoutNanos / 1_000_000 + " ms", last);
        long delayNanos = Math.min(Math.clamp(waitedNanos, MIN_POLL_NANOS, MAX_POLL_NANOS), timeoutNanos - waitedNanos);
        return driver.<Void>promise()
                .completeOnTimeout(null, delayNanos, TimeUnit.NANOSECONDS)
                .thenComposeAsync(ignored -> count(), driver.executor())
                .exceptionallyCompose(error -> CompletableFuture.failedFuture(
                        error.getCause() instanceof RejectedException rejected
                                        && rejected.reason() == RejectionReason.EXPIRED
                                ? notDelivered("(" + rejected.getMessage() + ")", last)
                                : error))
                .thenCompose(now -> poll(now, startNanos, timeoutNanos));
    }

    private ClusterTimeoutException notDelivered(String when, TopicCommand.Delivery last) {
        return new ClusterTimeoutException(
                "message " + sequence + " on topic " + topic.name() + " was not acknowledged by all members " + when
                        + (last.isJoining() ? ": no seed has responded yet" : ""),
                last.missing());
    }
}
