/** The messages and encoding of the Serf agent's RPC protocol (IPC version 1). No I/O. */
@NullMarked
package dev.grapevine.serf.rpc;

import org.jspecify.annotations.NullMarked;
