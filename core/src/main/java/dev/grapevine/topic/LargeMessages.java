package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.topic.TopicContext.Task;
import dev.grapevine.transfer.Content;
import dev.grapevine.transfer.ContentId;
import dev.grapevine.transfer.ContentTransfer;
import dev.grapevine.transfer.TransferMessage;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Fetches and serves the payloads of large messages. Only the content id travels along the tree. Each member fetches
 * the content from the peer that sent the message, which may still be fetching it too, and then serves it to others.
 */
final class LargeMessages implements ContentTransfer.Owner {
    /** A message whose fetch has ended: the content either {@code arrived} or is lost on all members. */
    record Completed(PublisherLog log, long number, boolean arrived) {}

    private record Waiting(PublisherLog log, long number) {
        PublisherLog.@Nullable Retained batch() {
            return log.retained.get(number);
        }
    }

    private record Stored(Content content, long usedNanos, long untilNanos) {}

    private static final long TIMEOUT_NANOS = 2_000_000_000L;
    private static final long GRACE_NANOS = 1_000_000_000L; // time for a member to request content, or its next chunks
    private static final long MAX_SERVED_BYTES = 1 << 20; // per pass, so that other work is not delayed

    private final TopicContext context;
    final ContentTransfer transfers;
    private final long maxBytes;
    private final Map<ContentId, Stored> stored = new LinkedHashMap<>(); // oldest first
    private final Map<ContentId, List<Waiting>> fetching = new LinkedHashMap<>();
    private long storedBytes;

    LargeMessages(TopicContext context) {
        this.context = context;
        maxBytes = Math.max(context.settings.queueBytes(), context.settings.bufferBytes());
        transfers = new ContentTransfer(this, ContentId.MAX_BYTES, TIMEOUT_NANOS);
    }

    @Override
    public @Nullable Content content(ContentId id) {
        Stored entry = stored.get(id);
        if (entry == null) return null;
        stored.put(id, new Stored(entry.content(), context.nowNanos, entry.untilNanos()));
        return entry.content();
    }

    @Override
    public long rttNanos(Address peer) {
        return context.rttNanos(peer);
    }

    /**
     * Stores content for peers until {@code untilNanos}. Over the memory limit, content that peers are fetching is
     * evicted last.
     */
    void store(Content content, long untilNanos) {
        Stored before = stored.remove(content.id());
        if (before == null) storedBytes += content.bytes().length;
        else untilNanos = Math.max(untilNanos, before.untilNanos());
        long remainingBytes = storedBytes - content.bytes().length;
        for (Stored entry : List.copyOf(stored.values())) {
            if (remainingBytes <= context.settings.windowBytes()) break; // members may still lack the newest window
            remainingBytes -= entry.content().bytes().length;
            if (storedBytes > maxBytes && !isNeeded(entry) || storedBytes > 2 * maxBytes) drop(entry);
        }
        stored.put(content.id(), new Stored(content, context.nowNanos, untilNanos));
    }

    private void drop(Stored entry) {
        stored.remove(entry.content().id());
        storedBytes -= entry.content().bytes().length;
    }

    private boolean isNeeded(Stored entry) {
        return context.nowNanos - entry.usedNanos() < GRACE_NANOS
                || fetching.containsKey(entry.content().id())
                || transfers.isActive(entry.content().id());
    }

    /** Returns whether the publisher can add that many bytes without evicting content that peers are fetching. */
    boolean hasRoom(long bytes) {
        long needed = bytes;
        for (Stored entry : stored.values())
            if (isNeeded(entry)) needed += entry.content().bytes().length;
        return needed == bytes || needed <= maxBytes;
    }

    /**
     * Returns a batch's messages, or null if it is a large message that is still being fetched. {@link #pollCompleted} then returns the
     * message later.
     */
    @Nullable
    Messages messages(PublisherLog log, long number, PublisherLog.Retained batch) {
        ContentId id = batch.data.content();
        if (id == null) return batch.data.messages();
        Content content = content(id);
        if (content == null) fetch(log, number, batch);
        else cancel(log, number, id);
        return content == null ? null : Messages.of(content.bytes());
    }

    /** Fetches the content of a message, if necessary, and keeps it until delivery. */
    void fetch(PublisherLog log, long number, PublisherLog.Retained batch) {
        ContentId id = batch.data.content();
        if (id == null) return;
        Waiting waiting = new Waiting(log, number);
        List<Waiting> others = fetching.computeIfAbsent(id, key -> new ArrayList<>(1));
        if (!others.contains(waiting)) others.add(waiting);
        if (!stored.containsKey(id)) transfers.fetch(id, batch.from, context.nowNanos);
    }

    /**
     * Adds a peer as a source of this message's content, but only if it is closer to the publisher, which prevents
     * circular waits.
     */
    void addHolder(Address peer, int hops, PublisherLog.Retained batch) {
        ContentId id = batch.data.content();
        if (id != null && hops < batch.hops && transfers.isFetching(id)) transfers.fetch(id, peer, context.nowNanos);
    }

    /** Returns the highest number up to which all batches of the log are present with their content. */
    long completeUpTo(PublisherLog log) {
        long completeUpTo = log.contiguousUpTo();
        for (List<Waiting> waiters : fetching.values())
            for (Waiting waiter : waiters)
                if (waiter.log() == log) completeUpTo = Math.min(completeUpTo, waiter.number() - 1);
        return completeUpTo;
    }

    /** Cancels the fetch for this message. Returns whether there was one. */
    boolean cancel(PublisherLog log, long number, ContentId id) {
        List<Waiting> waiting = fetching.get(id);
        if (waiting == null || !waiting.remove(new Waiting(log, number))) return false;
        if (waiting.isEmpty()) {
            fetching.remove(id);
            transfers.cancel(id, context.nowNanos);
        }
        return true;
    }

    boolean isEmpty() {
        return stored.isEmpty() && fetching.isEmpty();
    }

    void sweep() {
        for (Stored entry : List.copyOf(stored.values())) if (entry.untilNanos() <= context.nowNanos) drop(entry);
        // Restart transfers that were rejected at the limit or dropped for lack of memory.
        fetching.forEach((id, waiting) -> {
            PublisherLog.Retained batch = waiting.getFirst().batch();
            if (batch != null && !stored.containsKey(id) && !transfers.isFetching(id))
                transfers.fetch(id, batch.from, context.nowNanos);
        });
    }

    /**
     * Runs due work and returns the messages whose content arrived or is lost. Call it after each input until it
     * returns none.
     */
    List<Completed> pollCompleted() {
        if (transfers.nextDeadlineNanos() <= context.nowNanos) transfers.tick(context.nowNanos);
        List<Completed> completed = new ArrayList<>();
        perform(completed);
        if (!transfers.hasUploads()) return completed;
        if (transfers.serve(MAX_SERVED_BYTES, context.nowNanos) >= MAX_SERVED_BYTES)
            context.setIfUnset(Task.DRAIN, context.nowNanos + 1_000_000);
        perform(completed);
        return completed;
    }

    private void perform(List<Completed> completed) {
        for (ContentTransfer.Effect effect; (effect = transfers.poll()) != null; ) {
            switch (effect) {
                case ContentTransfer.Effect.Send(Address to, TransferMessage message) ->
                    context.send(to, new TopicMessage.Transfer(message));
                case ContentTransfer.Effect.Arrived(Content content, Address from) -> onArrived(content, completed);
                case ContentTransfer.Effect.Stalled(ContentId id, int absent) -> {
                    if (absent < context.requiredLossConfirmations()) requestFromOthers(id);
                    else onLost(id, completed);
                }
            }
        }
    }

    private void onArrived(Content content, List<Completed> completed) {
        long untilNanos = context.nowNanos;
        for (Waiting waiter : fetching.getOrDefault(content.id(), List.of())) {
            PublisherLog.Retained batch = waiter.batch();
            if (batch != null)
                untilNanos = Math.max(untilNanos, batch.publishedNanos + waiter.log.publisher.windowNanos());
            completed.add(new Completed(waiter.log, waiter.number, true));
        }
        store(content, untilNanos);
    }

    private void onLost(ContentId id, List<Completed> completed) {
        transfers.cancel(id, context.nowNanos);
        for (Waiting waiter : fetching.getOrDefault(id, List.of()))
            completed.add(new Completed(waiter.log, waiter.number, false));
        fetching.remove(id);
    }

    /** Tries the publisher, the neighbors and random members after all known holders have failed. */
    private void requestFromOthers(ContentId id) {
        List<Address> others = new ArrayList<>(context.node().samplePeers(2));
        others.addAll(context.neighbors);
        for (Waiting waiter : fetching.getOrDefault(id, List.of())) {
            Member publisher = context.node().member(waiter.log().publisher.origin());
            if (publisher != null && publisher.isLive()) others.addFirst(publisher.address());
        }
        for (Address peer : others) transfers.fetch(id, peer, context.nowNanos);
    }
}
