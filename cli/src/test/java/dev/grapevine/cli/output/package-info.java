/** Tests the HTML pages in a real browser. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.cli.output;
