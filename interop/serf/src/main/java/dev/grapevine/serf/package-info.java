/** The Serf protocol as a deterministic state machine, with its commands, events and messages. */
@NullMarked
package dev.grapevine.serf;

import org.jspecify.annotations.NullMarked;
