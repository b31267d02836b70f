/**
 * Compares Grapevine with other libraries as they are deployed: one member per process, warm JVMs, unicast, and default
 * settings. {@code bench/flow} runs it, and {@code docs/reference/performance.md} describes the workloads. Linux only.
 */
package dev.grapevine.bench.flow;
