/**
 * The daemon behind {@code grapevine agent}: service discovery and health checks for one host, over DNS and Consul's
 * HTTP API.
 */
@NullMarked
package dev.grapevine.agent;

import org.jspecify.annotations.NullMarked;
