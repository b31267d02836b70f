/** Bitcoin's peer-to-peer relay protocol as a deterministic state machine. */
@NullMarked
package dev.grapevine.bitcoin;

import org.jspecify.annotations.NullMarked;
