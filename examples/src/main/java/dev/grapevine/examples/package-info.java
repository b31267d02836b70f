/** Small example services. Their tests run on a simulated cluster and on real sockets. */
@NullMarked
package dev.grapevine.examples;

import org.jspecify.annotations.NullMarked;
