package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Subscribes a method of a singleton bean to a {@link Topic}. Every instance of the application receives each message,
 * from before its web server starts until that has stopped. A method is called for one message at a time, and may block.
 * If it throws, that is logged and the next message follows.
 *
 * <pre>{@code
 * @GrapevineListener("shipments")
 * void onShipment(Shipment shipment) { ... }
 * }</pre>
 *
 * <p>The method has one parameter: a {@code String}, a {@code byte[]}, or any other type, which
 * is decoded by the bean of the type {@code Codec<T>} if there is one, and otherwise from JSON. For the publisher's name
 * too, use {@code Topic.Message<T>}. A message that cannot be decoded is skipped; see {@link
 * Grapevine#onDecodingFailure}. The listener does not open the topic, so it works with any {@link TopicOptions}.
 */
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
@Retention(RetentionPolicy.RUNTIME)
@Documented
public @interface GrapevineListener {
    /** The name of the topic; may contain placeholders such as {@code ${shop.topic}}. */
    String value();
}
