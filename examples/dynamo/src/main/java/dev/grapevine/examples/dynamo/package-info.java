/**
 * A key-value store after DeCandia et al., "Dynamo: Amazon's Highly Available Key-value Store" (SOSP 2007). Section
 * numbers refer to that paper. Start with {@code Dynamo}.
 */
@NullMarked
package dev.grapevine.examples.dynamo;

import org.jspecify.annotations.NullMarked;
