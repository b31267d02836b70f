/** {@code grapevine inspect}: looks into clusters of other systems, in their own language, without being a member. */
@NullMarked
package dev.grapevine.cli.inspect;

import org.jspecify.annotations.NullMarked;
