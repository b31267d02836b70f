/** The {@code grapevine agent} command. */
@NullMarked
package dev.grapevine.cli.agent;

import org.jspecify.annotations.NullMarked;
