/** Pub/sub topics, and the buffer of the messages that are being published. */
@NullMarked
package dev.grapevine.node.topic;

import org.jspecify.annotations.NullMarked;
