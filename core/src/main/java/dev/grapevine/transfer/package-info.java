/**
 * Chunked, content-addressed transfer of large payloads between peers; see {@link
 * dev.grapevine.transfer.ContentTransfer}.
 */
@NullMarked
package dev.grapevine.transfer;

import org.jspecify.annotations.NullMarked;
