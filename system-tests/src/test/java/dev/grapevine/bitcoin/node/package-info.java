@NullMarked
package dev.grapevine.bitcoin.node;

import org.jspecify.annotations.NullMarked;
