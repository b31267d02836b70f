package dev.grapevine;

import dev.grapevine.core.Command;
import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.NodeCommand;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.wire.EncryptionKeys;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The encryption keys of one node. To rotate a key without downtime, complete each step on every node before the next:
 * {@link #install} the new key, {@link #use} it, then {@link #remove} the old one. {@code grapevine keyring} does that for a whole cluster.
 *
 * <p>Keys are 32 bytes. The futures fail with {@link RejectedException} on a node that was started
 * without an encryption key.
 */
public final class Keyring {
    private final Driver driver;

    private final NodeMachine machine;

    Keyring(Driver driver, NodeMachine machine) {
        this.driver = driver;
        this.machine = machine;
    }

    /** Returns copies of the installed keys, the primary one first; none if the node has no encryption key. */
    public List<byte[]> keys() {
        return driver.read(() -> Optional.ofNullable(machine.keys()))
                .map(EncryptionKeys::encoded)
                .orElse(List.of());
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
