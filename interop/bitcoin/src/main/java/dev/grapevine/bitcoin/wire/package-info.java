/** Bitcoin's messages as bytes: hashes, transactions, blocks, and the envelope around each message. */
@NullMarked
package dev.grapevine.bitcoin.wire;

import org.jspecify.annotations.NullMarked;
