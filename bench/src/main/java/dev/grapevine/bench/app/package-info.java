/** What applications do, on three members: {@code bench/run app}. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.app;
