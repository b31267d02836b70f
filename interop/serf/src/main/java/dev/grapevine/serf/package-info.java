/** The Serf protocol as a deterministic state machine, with its members, commands and events. */
@NullMarked
package dev.grapevine.serf;

import org.jspecify.annotations.NullMarked;
