package dev.grapevine;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The encryption keys of one node. To rotate a key without downtime, complete each step on every node before the next:
 * {@link #install} the new key, {@link #use} it, then {@link #remove} the old one. {@code grapevine keyring} does that for a whole cluster.
 *
 * <p>Keys are 32 bytes. The futures fail with {@link RejectedException} on a node that was started
 * without an encryption key.
 *
 * <p>A node with a data directory stores each change there first, and rejects one that it cannot store. At a restart
 * the stored keys replace the configured ones, unless the configuration has got a newer primary key.
 */
public interface Keyring {
    /** Returns copies of the installed keys, the primary one first; none if the node has no encryption key. */
    List<byte[]> keys();

    /** Adds a key for decrypting incoming traffic. */
    CompletableFuture<Void> install(byte[] key);

    /** Makes an installed key the primary key, which encrypts outgoing traffic. */
    CompletableFuture<Void> use(byte[] key);

    /** Removes a key. The primary key cannot be removed. */
    CompletableFuture<Void> remove(byte[] key);
}
