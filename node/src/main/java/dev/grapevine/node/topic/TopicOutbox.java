package dev.grapevine.node.topic;

import dev.grapevine.topic.Messages;
import dev.grapevine.topic.Run;
import dev.grapevine.wire.Hash;
import org.jspecify.annotations.Nullable;

/** What a publisher keeps of one topic. Guarded by the lock of the {@link PublishBuffer}. */
final class TopicOutbox {
    final TopicId id;
    final long hash;
    final int headerBytes;
    long nextSequence = 1;
    long generation; // of the node; a new one numbers its messages from 1
    Messages.@Nullable Builder run; // its messages in an open batch

    @Nullable
    PendingBatch waiting; // the open batch of messages that wait for flow control

    long waitingBytes;
    boolean isRegistered;
    boolean isRecentlyUsed;

    TopicOutbox(TopicId id) {
        this.id = id;
        hash = Hash.of(id.name());
        headerBytes = Run.maxHeaderBytes(id.name());
    }
}
