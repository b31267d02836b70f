package dev.grapevine.node.topic;

import dev.grapevine.Codec;
import dev.grapevine.Subscription;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.node.codec.DecodingFailures;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.Spans;
import java.util.Objects;
import java.util.function.Consumer;

/** Opens a node's topics. Thread-safe. */
public final class Topics {
    final Driver driver;
    final ListenerRegistry listeners;
    final LocalMeters meters;
    final Spans spans;
    final PublishBuffer buffer;
    private final DecodingFailures failures;
    private final OpenTopics open = new OpenTopics();

    public Topics(
            Driver driver,
            ListenerRegistry listeners,
            LocalMeters meters,
            Spans spans,
            PublishBuffer buffer,
            DecodingFailures failures) {
        this.driver = driver;
        this.listeners = listeners;
        this.meters = meters;
        this.spans = spans;
        this.buffer = buffer;
        this.failures = failures;
    }

    /** See {@link dev.grapevine.Grapevine#topic(String, Codec, TopicOptions)}. */
    public <T> Topic<T> open(String name, Codec<T> codec, TopicOptions options) {
        Objects.requireNonNull(options, "options must not be null");
        CheckedCodec<T> checked = new CheckedCodec<>(codec, "topic", name, failures);
        if (!open.isOpen(name)) {
            TopicId.checkName(name);
            Waits.throwIfClosed(driver, "open topic " + name);
        }
        return new LocalTopic<>(this, open.open(name, options), checked);
    }

    /** Adds a listener without opening the topic. */
    public <T> Subscription onMessage(String name, Codec<T> codec, Consumer<? super Topic.Message<T>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        TopicId id = new TopicId(name, TopicOptions.DEFAULT);
        CheckedCodec<T> checked = new CheckedCodec<>(codec, "topic", name, failures);
        return new LocalTopic<>(this, id, checked).onMessage(listener);
    }
}
