/** Reads and issues certificates, also for the agent and the CLI. Not API. */
@NullMarked
package dev.grapevine.tls.internal;

import org.jspecify.annotations.NullMarked;
