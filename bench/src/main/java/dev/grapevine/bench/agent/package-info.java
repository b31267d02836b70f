/** The agent beside a real Consul: {@code bench/run agent}. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.agent;
