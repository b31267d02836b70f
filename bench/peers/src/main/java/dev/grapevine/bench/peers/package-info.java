/** One adapter for each other library. It is the only place where that library is configured. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.peers;
