/** Plays the paper's shopping cart on five processes, as an HTTP client. */
@NullMarked
package dev.grapevine.examples.dynamo.demo;

import org.jspecify.annotations.NullMarked;
