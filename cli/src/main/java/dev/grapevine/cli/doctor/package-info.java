/** {@code grapevine doctor}: checks the network and the configuration between this host, a member and its peers. */
@NullMarked
package dev.grapevine.cli.doctor;

import org.jspecify.annotations.NullMarked;
