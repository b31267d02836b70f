/** The NIO runtime: runs any {@link dev.grapevine.core.Machine} on real sockets, many machines per event loop. */
@NullMarked
package dev.grapevine.runtime;

import org.jspecify.annotations.NullMarked;
