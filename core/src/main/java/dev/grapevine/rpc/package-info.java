/**
 * Calls from one member to another. Each arrives at most once and in order, and ends with an answer or the reason for
 * its failure.
 */
@NullMarked
package dev.grapevine.rpc;

import org.jspecify.annotations.NullMarked;
