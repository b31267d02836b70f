/** Bitcoin's wire format: hashes, transactions, blocks, messages and framing. */
@NullMarked
package dev.grapevine.bitcoin.wire;

import org.jspecify.annotations.NullMarked;
