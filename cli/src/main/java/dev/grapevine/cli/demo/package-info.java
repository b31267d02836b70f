/** {@code grapevine demo}: real nodes on real sockets form a cluster, and a rumor spreads. */
@NullMarked
package dev.grapevine.cli.demo;

import org.jspecify.annotations.NullMarked;
