/**
 * Commands that read a running cluster: {@code members}, {@code why}, {@code top} and {@code watch} for Grapevine, and
 * {@code inspect} for other systems, in their own protocols.
 */
@NullMarked
package dev.grapevine.cli.inspect;

import org.jspecify.annotations.NullMarked;
