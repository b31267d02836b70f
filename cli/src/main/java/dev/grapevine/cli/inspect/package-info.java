/** {@code grapevine inspect}: the commands that read other systems, and how their snapshots are printed. */
@NullMarked
package dev.grapevine.cli.inspect;

import org.jspecify.annotations.NullMarked;
