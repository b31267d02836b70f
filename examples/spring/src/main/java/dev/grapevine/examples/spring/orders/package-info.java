/** The service {@code orders}. */
@NullMarked
package dev.grapevine.examples.spring.orders;

import org.jspecify.annotations.NullMarked;
