/** Tests of a Spring Boot application in a simulated cluster. Start with {@link dev.grapevine.spring.test.SimulatedClusterTest}. */
@NullMarked
package dev.grapevine.spring.test;

import org.jspecify.annotations.NullMarked;
