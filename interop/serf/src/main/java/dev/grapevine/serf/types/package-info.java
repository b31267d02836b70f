/** The values that Serf's API and its wire format share. */
@NullMarked
package dev.grapevine.serf.types;

import org.jspecify.annotations.NullMarked;
