/** Sends RPC requests, and schedules those that arrive. */
@NullMarked
package dev.grapevine.node.rpc;

import org.jspecify.annotations.NullMarked;
