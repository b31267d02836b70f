/** Joins the seeds, and polls the seed providers. */
@NullMarked
package dev.grapevine.node.seeds;

import org.jspecify.annotations.NullMarked;
