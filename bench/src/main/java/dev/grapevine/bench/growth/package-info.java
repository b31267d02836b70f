/** Checks that the time of each call on a collection grows no faster than its Javadoc says. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.growth;
