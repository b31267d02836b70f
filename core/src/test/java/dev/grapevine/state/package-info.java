/** Tests of replicated state. Most run in simulated time and use the real wire format. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.state;
