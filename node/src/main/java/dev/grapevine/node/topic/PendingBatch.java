package dev.grapevine.node.topic;

import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.node.health.FailingOperations;
import dev.grapevine.runtime.Driver;
import dev.grapevine.topic.Messages;
import dev.grapevine.topic.Run;
import dev.grapevine.topic.TopicCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Messages on their way to the machine, grouped by topic. Guarded by the lock of the {@link PublishBuffer}. */
final class PendingBatch {
    /** The messages of one topic. */
    private record OpenRun(TopicOutbox topic, long firstSequence, Messages.Builder messages) {}

    final TopicOptions options;
    final CompletableFuture<TopicCommand.Published> published;
    final @Nullable TopicOutbox waitingTopic; // its only topic; null if it is on credit
    final long firstSequence;
    final List<CompletableFuture<Topic.Publication>> waiters = new ArrayList<>(0);
    long reservedBytes; // of the credit, or of the memory for waiting messages
    boolean isSubmitted;

    private final List<OpenRun> open = new ArrayList<>(1);
    private final List<Run> runs = new ArrayList<>(1);
    private int sizeBytes;
    private byte[] spare;

    /** @param spare working memory, which may be empty */
    PendingBatch(TopicOutbox first, boolean isOnCredit, byte[] spare, Driver driver) {
        this.options = first.id.options();
        this.waitingTopic = isOnCredit ? null : first;
        this.firstSequence = first.nextSequence;
        this.spare = spare;
        this.published = driver.promise();
    }

    /** Returns the most that a message adds to the size of the open batch. */
    static int sizeOf(TopicOutbox topic, byte[] message, byte[] headers) {
        return Messages.maxSizeBytes(message, headers) + (topic.run == null ? topic.headerBytes : 0);
    }

    boolean hasRoom(int bytes) {
        return sizeBytes + bytes <= Messages.MAX_BATCH_BYTES;
    }

    boolean isOpen() {
        return runs.isEmpty();
    }

    /** Adds a copy of a message that is the first or has room. Its topic must have no run in another open batch. */
    void add(TopicOutbox topic, byte[] message, byte[] headers) {
        sizeBytes += sizeOf(topic, message, headers);
        if (topic.run == null) {
            topic.run = new Messages.Builder(message, spare);
            spare = PublishBuffer.NO_BYTES;
            open.add(new OpenRun(topic, topic.nextSequence, topic.run));
        } else {
            topic.run.add(message);
        }
        topic.run.setHeaders(headers);
        topic.nextSequence++;
    }

    /** Ends an open batch, and returns working memory for the next one. */
    byte[] close() {
        for (OpenRun run : open) {
            runs.add(new Run(run.topic.id.name(), run.firstSequence, run.messages.build()));
            run.topic.run = null;
        }
        byte[] buffer = open.getFirst().messages.buffer();
        open.clear();
        return buffer;
    }

    /** Returns the command for a closed batch. */
    TopicCommand command() {
        return new TopicCommand.Publish(
                options.guarantee(), (int) options.retention().toMillis(), runs, waitingTopic == null);
    }

    /** Completes the futures of the messages that have waited, off the event loop. */
    void completeWaiters(TopicId topic, Object outcome, Driver driver, FailingOperations operations) {
        long next = firstSequence;
        for (CompletableFuture<Topic.Publication> waiter : waiters) {
            long sequence = next++;
            Runnable completion = () -> {
                if (outcome instanceof Throwable error) waiter.completeExceptionally(error);
                else waiter.complete(new LocalPublication(topic, sequence, published, driver, operations));
            };
            // A dependent stage may block, even on a later message of the same batch.
            if (waiters.size() > 1 && waiter.getNumberOfDependents() > 0)
                driver.executor().execute(completion);
            else completion.run();
        }
    }
}
