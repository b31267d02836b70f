package dev.grapevine.node.rumor;

import dev.grapevine.Codec;
import dev.grapevine.RejectedException;
import dev.grapevine.Rumor;
import dev.grapevine.Subscription;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.node.codec.DecodingFailures;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.rumor.PublishRumor;
import dev.grapevine.rumor.RumorProtocol;
import dev.grapevine.runtime.Driver;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** A node's rumors, with the application's codecs. Thread-safe. */
public record Rumors(Driver driver, ListenerRegistry listeners, DecodingFailures decodingFailures) {
    /** See {@link dev.grapevine.Grapevine#gossip}. */
    public <T> CompletableFuture<Void> publish(Codec<T> codec, T value) {
        byte[] payload = rumorCodec(codec).encode(null, value);
        try {
            RumorProtocol.checkPayload(payload);
        } catch (CommandRejectedException e) {
            return driver.failed(new RejectedException(e.reason(), e.getMessage()));
        }
        return driver.perform(new PublishRumor(payload.clone()));
    }

    /** See {@link dev.grapevine.Grapevine#onRumor}. */
    public <T> Subscription onRumor(Codec<T> codec, Consumer<? super Rumor<T>> listener, LongConsumer onLost) {
        Objects.requireNonNull(listener, "listener must not be null");
        Objects.requireNonNull(onLost, "onLost must not be null");
        CheckedCodec<T> checked = rumorCodec(codec);
        return listeners.add(
                dev.grapevine.rumor.Rumor.class,
                rumor -> true,
                rumor -> CheckedCodec.skippingFailure(
                                () -> checked.decode(rumor.payload().clone(), null, rumor::origin))
                        .map(value -> new Rumor<>(rumor.origin(), value, driver.instant(rumor.atNanos())))
                        .ifPresent(listener),
                onLost);
    }

    private <T> CheckedCodec<T> rumorCodec(Codec<T> codec) {
        return new CheckedCodec<>(codec, "broadcast", "rumors", decodingFailures);
    }
}
