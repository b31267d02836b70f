package dev.grapevine.node.listeners;

import dev.grapevine.topic.PublisherId;

/** Messages that a subscriber does not get. */
public record SkippedMessages(PublisherId publisher, String topic, long first, long last)
        implements ListenerRegistry.InternalEvent {}
