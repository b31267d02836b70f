package dev.grapevine;

import dev.grapevine.core.RejectionReason;
import dev.grapevine.runtime.Driver;
import dev.grapevine.topic.Messages;
import dev.grapevine.topic.PublisherId;
import dev.grapevine.topic.TopicCommand;
import dev.grapevine.topic.TopicCommand.Published;
import dev.grapevine.topic.TopicMessage;
import dev.grapevine.transfer.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Collects what is published on one topic into batches, on the callers' threads. It never waits in order to batch: the
 * first message wakes the event loop, and those that follow until the loop takes it travel with it.
 *
 * <p>With each batch the machine grants credit. Messages within it are numbered and accepted here, and the machine sends
 * them at once. Without credit a message waits until flow control admits its batch. Thread-safe.
 */
final class PublishBuffer {
    private static final int LENGTH_BYTES = 3; // so that empty messages use up credit too
    private static final int WAITING_OVERHEAD_BYTES = 128; // estimated memory of a waiting message's future

    /** A batch on its way to the machine. */
    private static final class Pending {
        final long firstSequence; // 0 unless it is on credit
        final CompletableFuture<Published> published;
        final List<CompletableFuture<Topic.Publication>> waiters = new ArrayList<>(0);
        final @Nullable Content large;

        @Nullable
        Messages messages; // null while it is open

        long bytes;
        boolean isSubmitted;

        Pending(long firstSequence, @Nullable Messages messages, @Nullable Content large, Driver driver) {
            this.firstSequence = firstSequence;
            this.messages = messages;
            this.large = large;
            this.published = driver.promise();
        }

        boolean isOnCredit() {
            return firstSequence != 0;
        }
    }

    private final PublisherId topic;
    private final TopicRegistry registry;
    private final Driver driver;

    // The rest is guarded by this.
    private @Nullable Pending open; // the newest batch, while it can grow
    private Messages.@Nullable Builder builder; // of that batch
    private long creditBytes;
    private long creditGeneration;
    private long nextSequence; // valid while there is credit
    private long onCreditBytes; // of the batches that the machine has not completed
    private long waitingBytes;
    private boolean isRetired;

    /** @param topic only its name, guarantee and retention are used */
    PublishBuffer(PublisherId topic, TopicRegistry registry, Driver driver) {
        this.topic = topic;
        this.registry = registry;
        this.driver = driver;
    }

    /** See {@link Topic#publish}. Returns null if this buffer is {@linkplain #retireIfIdle retired}. */
    @Nullable
    CompletableFuture<Topic.Publication> publish(byte[] message) {
        Pending large = message.length > TopicMessage.MAX_BYTES ? largeBatch(message) : null;
        CompletableFuture<Topic.Publication> result = driver.promise();
        long bytes = (long) message.length + LENGTH_BYTES;
        synchronized (this) {
            if (isRetired) return null;
            Pending batch;
            if (bytes <= creditBytes && creditGeneration == registry.generation() && registry.acceptsMessages()) {
                batch = append(message, nextSequence);
                creditBytes -= bytes;
                onCreditBytes += bytes;
                result.complete(new Topic.Publication(topic, nextSequence++, batch.published, driver));
            } else {
                bytes += WAITING_OVERHEAD_BYTES;
                if (!registry.reserve(topic.topic(), waitingBytes, bytes)) {
                    result.completeExceptionally(new RejectedException(
                            RejectionReason.OVERLOADED,
                            "cannot publish to " + topic.topic()
                                    + ": the publish queue is full (" + waitingBytes
                                    + " bytes on this topic); wait until earlier messages are accepted"));
                    return result;
                }
                batch = large == null ? append(message, 0) : large;
                if (large != null) closeAndSubmitOpen();
                creditBytes = 0;
                waitingBytes += bytes;
                batch.waiters.add(result);
            }
            batch.bytes += bytes;
            // Behind a batch that waits for flow control, it could only wait too, so it stays here and grows.
            if (batch.isOnCredit() || waitingBytes == batch.bytes || large != null) submit(batch);
        }
        return result;
    }

    // Copies and hashes outside the lock, which the event loop needs.
    private Pending largeBatch(byte[] message) {
        byte[] copy = message.clone();
        return new Pending(0, Messages.of(copy), Content.of(copy), driver);
    }

    private Pending append(byte[] message, long sequence) {
        if (open != null && builder != null && open.isOnCredit() == (sequence != 0) && builder.add(message))
            return open;
        closeAndSubmitOpen();
        builder = new Messages.Builder(message, registry.takeSpare());
        open = new Pending(sequence, null, null, driver);
        return open;
    }

    private void closeAndSubmitOpen() {
        Pending batch = open;
        if (batch == null) return;
        close(batch);
        submit(batch);
    }

    /** Hands every message so far to the machine, ahead of any later command. */
    synchronized void flush() {
        if (open != null) submit(open);
    }

    private void submit(Pending batch) {
        if (batch.isSubmitted) return;
        batch.isSubmitted = true;
        driver.submit(() -> command(batch), outcome -> onDone(batch, outcome));
    }

    private TopicCommand command(Pending batch) {
        Messages messages = close(batch);
        return new TopicCommand.Publish(
                topic.topic(), topic.guarantee(), topic.retentionMillis(), batch.firstSequence, messages, batch.large);
    }

    /** Ends a batch if it is still open, and returns its messages. */
    private synchronized Messages close(Pending batch) {
        if (batch.messages == null) {
            batch.messages = Objects.requireNonNull(builder).build();
            registry.putSpare(builder.buffer());
            builder = null;
            open = null;
        }
        return batch.messages;
    }

    private void onDone(Pending batch, Object outcome) {
        synchronized (this) {
            close(batch);
            if (batch.isOnCredit()) {
                onCreditBytes -= batch.bytes;
            } else {
                waitingBytes -= batch.bytes;
                registry.release(batch.bytes);
            }
            creditBytes = 0;
            if (outcome instanceof Published published && waitingBytes == 0) {
                creditBytes = published.creditBytes() - onCreditBytes;
                creditGeneration = registry.generation();
                if (onCreditBytes == 0) nextSequence = published.end().sequence() + 1;
            }
            if (open != null && waitingBytes == open.bytes) flush();
        }
        if (outcome instanceof Published published) batch.published.complete(published); // its dependents are async
        if (!batch.waiters.isEmpty() || outcome instanceof Throwable)
            driver.executor().execute(() -> complete(batch, outcome));
    }

    private void complete(Pending batch, Object outcome) {
        if (outcome instanceof Throwable error) batch.published.completeExceptionally(error);
        int following = batch.waiters.size();
        for (CompletableFuture<Topic.Publication> waiter : batch.waiters) {
            long behindLast = --following;
            Runnable completion = () -> {
                if (outcome instanceof Published published)
                    waiter.complete(new Topic.Publication(
                            topic, published.end().sequence() - behindLast, batch.published, driver));
                else waiter.completeExceptionally((Throwable) outcome);
            };
            // A dependent stage may block, even on a later message of the same batch.
            if (batch.waiters.size() > 1 && waiter.getNumberOfDependents() > 0)
                driver.executor().execute(completion);
            else completion.run();
        }
    }

    /** Makes this buffer unusable if it holds nothing. Returns whether it did. */
    synchronized boolean retireIfIdle() {
        isRetired |= onCreditBytes == 0 && waitingBytes == 0;
        return isRetired;
    }
}
