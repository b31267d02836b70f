/**
 * Topics: messages for subscribers over spanning trees, with a guarantee that the publisher chooses ({@link
 * dev.grapevine.core.Guarantee}). {@link dev.grapevine.topic.TopicProtocol} is the protocol, and {@link
 * dev.grapevine.topic.TopicMessage} encodes its messages.
 */
@NullMarked
package dev.grapevine.topic;

import org.jspecify.annotations.NullMarked;
