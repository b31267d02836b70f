/** A node as a bean of a Spring Boot application. */
@NullMarked
package dev.grapevine.spring;

import org.jspecify.annotations.NullMarked;
