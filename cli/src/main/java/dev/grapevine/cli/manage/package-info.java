/** The commands that read or change a running Grapevine cluster, such as {@code members}, {@code health} and {@code state}. */
@NullMarked
package dev.grapevine.cli.manage;

import org.jspecify.annotations.NullMarked;
