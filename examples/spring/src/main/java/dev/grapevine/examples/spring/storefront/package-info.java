/** The service {@code storefront}. */
@NullMarked
package dev.grapevine.examples.spring.storefront;

import org.jspecify.annotations.NullMarked;
