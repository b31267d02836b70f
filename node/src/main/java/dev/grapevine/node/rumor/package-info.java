/** Publishes rumors, and decodes them for listeners. */
@NullMarked
package dev.grapevine.node.rumor;

import org.jspecify.annotations.NullMarked;
