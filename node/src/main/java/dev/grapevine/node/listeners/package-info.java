/** The queues between the event loop and the application's listeners. */
@NullMarked
package dev.grapevine.node.listeners;

import org.jspecify.annotations.NullMarked;
