/**
 * {@code grapevine agent}: services and their health for everything on a host, over DNS and over HTTP as Consul's
 * clients speak it.
 */
@NullMarked
package dev.grapevine.agent;

import org.jspecify.annotations.NullMarked;
