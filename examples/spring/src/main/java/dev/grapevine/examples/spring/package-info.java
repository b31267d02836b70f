/** A shop of two services that need no other server. Start it with {@code examples/spring/run}. */
@NullMarked
package dev.grapevine.examples.spring;

import org.jspecify.annotations.NullMarked;
