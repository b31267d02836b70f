/** Bitcoin's transactions and blocks, and the events, commands and settings of a relay node. */
@NullMarked
package dev.grapevine.bitcoin;

import org.jspecify.annotations.NullMarked;
