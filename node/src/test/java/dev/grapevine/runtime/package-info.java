/** The NIO runtime, tested with a scripted machine on loopback sockets. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.runtime;
