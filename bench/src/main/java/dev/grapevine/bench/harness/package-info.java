/** What all suites share: options, repetitions, the measured processes, and what they use. Linux only. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.bench.harness;
