/** The implementation of the transport; {@link dev.grapevine.transport.engine.Transport} is its entry point. */
@NullMarked
package dev.grapevine.transport.engine;

import org.jspecify.annotations.NullMarked;
