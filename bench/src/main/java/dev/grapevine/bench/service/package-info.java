/** What a service does in its real life, from the first second: {@code bench/run service}. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.service;
