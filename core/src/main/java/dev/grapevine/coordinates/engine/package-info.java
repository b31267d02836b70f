/** The Vivaldi algorithm, and the protocol that exchanges coordinates. */
@NullMarked
package dev.grapevine.coordinates.engine;

import org.jspecify.annotations.NullMarked;
