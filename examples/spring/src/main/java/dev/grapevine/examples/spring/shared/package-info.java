/** The values that both services know. */
@NullMarked
package dev.grapevine.examples.spring.shared;

import org.jspecify.annotations.NullMarked;
