/** Shows the progress and the results of commands: as text, as JSON, and as an HTML page. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.cli.output;
