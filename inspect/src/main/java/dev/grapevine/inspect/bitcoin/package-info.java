/** Observes a Bitcoin network without relaying. */
@NullMarked
package dev.grapevine.inspect.bitcoin;

import org.jspecify.annotations.NullMarked;
