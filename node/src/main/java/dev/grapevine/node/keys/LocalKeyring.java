package dev.grapevine.node.keys;

import dev.grapevine.Keyring;
import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.NodeCommand;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.wire.EncryptionKeys;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Turns the calls of a keyring into commands. */
public record LocalKeyring(Driver driver, NodeMachine machine) implements Keyring {
    @Override
    public List<byte[]> keys() {
        return driver.read(() -> Optional.ofNullable(machine.transport().keys()))
                .map(EncryptionKeys::encoded)
                .orElse(List.of());
    }

    @Override
    public CompletableFuture<Void> install(byte[] key) {
        return driver.perform(new NodeCommand.InstallKey(copyOf(key)));
    }

    @Override
    public CompletableFuture<Void> use(byte[] key) {
        return driver.perform(new NodeCommand.UseKey(copyOf(key)));
    }

    @Override
    public CompletableFuture<Void> remove(byte[] key) {
        return driver.perform(new NodeCommand.RemoveKey(copyOf(key)));
    }

    private static byte[] copyOf(byte[] key) {
        EncryptionKeys.checkLength(key);
        return key.clone();
    }
}
