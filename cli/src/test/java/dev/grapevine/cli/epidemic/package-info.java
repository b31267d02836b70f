/** Tests of {@code sim epidemic}. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.cli.epidemic;
