package dev.grapevine;

import dev.grapevine.core.Command;
import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.NodeCommand;
import dev.grapevine.wire.EncryptionKeys;
import java.util.concurrent.CompletableFuture;

/**
 * The encryption keys of one node. To rotate a key without downtime, complete each step on every node before the next:
 * {@link #install} the new key, {@link #use} it, then {@link #remove} the old one.
 *
 * <p>Keys are 32 bytes. The futures fail with {@link RejectedException} on a node that was started
 * without an encryption key.
 */
public final class Keyring {
    private final Driver driver;

    Keyring(Driver driver) {
        this.driver = driver;
    }

    /** Adds a key for decrypting incoming traffic. */
    public CompletableFuture<Void> install(byte[] key) {
        return submit(new NodeCommand.InstallKey(copyOf(key)));
    }

    /** Makes an installed key the primary key, which encrypts outgoing traffic. */
    public CompletableFuture<Void> use(byte[] key) {
        return submit(new NodeCommand.UseKey(copyOf(key)));
    }

    /** Removes a key. The primary key cannot be removed. */
    public CompletableFuture<Void> remove(byte[] key) {
        return submit(new NodeCommand.RemoveKey(copyOf(key)));
    }

    private static byte[] copyOf(byte[] key) {
        EncryptionKeys.checkLength(key);
        return key.clone();
    }

    private CompletableFuture<Void> submit(Command command) {
        return driver.command(command).thenAccept(result -> {});
    }
}
