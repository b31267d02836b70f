/** Tests that run the demonstration as a user does. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.cli.demo;
