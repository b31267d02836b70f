/** What applications do, beside other libraries, with one member in each of three warm JVMs: {@code bench/app}. */
package dev.grapevine.bench.app;
