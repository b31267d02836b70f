@NullMarked
package dev.grapevine.bitcoin.wire;

import org.jspecify.annotations.NullMarked;
