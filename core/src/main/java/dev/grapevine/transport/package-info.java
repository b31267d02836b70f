/**
 * The transport under all protocols of a node. It chooses between UDP, TCP and a relay for each peer, knows the path MTU
 * and encrypts ({@code docs/explanation/protocols/transport.md}).
 */
@NullMarked
package dev.grapevine.transport;

import org.jspecify.annotations.NullMarked;
