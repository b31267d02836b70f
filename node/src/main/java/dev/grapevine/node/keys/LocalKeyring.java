package dev.grapevine.node.keys;

import dev.grapevine.Keyring;
import dev.grapevine.RejectedException;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.NodeCommand;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.store.WriteAheadLog;
import dev.grapevine.wire.EncryptionKeys;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Turns the calls of a keyring into commands. A change is stored before it takes effect. Thread-safe. */
public final class LocalKeyring implements Keyring {
    private final Driver driver;
    private final NodeMachine machine;
    private final @Nullable KeyringFile file;
    private CompletableFuture<?> lastChange = CompletableFuture.completedFuture(true); // guarded by this

    /** @param file null if changes are not stored */
    public LocalKeyring(Driver driver, NodeMachine machine, @Nullable KeyringFile file) {
        this.driver = driver;
        this.machine = machine;
        this.file = file;
    }

    /** Returns whether changes survive a restart. */
    public boolean isPersistent() {
        return file != null;
    }

    @Override
    public List<byte[]> keys() {
        return driver.read(() -> Optional.ofNullable(machine.transport().keys()))
                .map(EncryptionKeys::encoded)
                .orElse(List.of());
    }

    @Override
    public CompletableFuture<Void> install(byte[] key) {
        byte[] copy = copyOf(key);
        return perform(new NodeCommand.InstallKey(copy), keys -> keys.install(copy));
    }

    @Override
    public CompletableFuture<Void> use(byte[] key) {
        byte[] copy = copyOf(key);
        return perform(new NodeCommand.UseKey(copy), keys -> keys.use(copy));
    }

    @Override
    public CompletableFuture<Void> remove(byte[] key) {
        byte[] copy = copyOf(key);
        return perform(new NodeCommand.RemoveKey(copy), keys -> keys.remove(copy));
    }

    private synchronized CompletableFuture<Void> perform(NodeCommand command, UnaryOperator<EncryptionKeys> change) {
        KeyringFile to = file;
        if (to == null || driver.closed().isDone()) return driver.perform(command);
        // One at a time and in the order of the calls, since each is stored on top of the one before.
        CompletableFuture<Boolean> turn = lastChange.handle((done, error) -> true);
        CompletableFuture<Void> changed = driver.acknowledge(true)
                .thenCompose(begun -> turn)
                .thenRunAsync(() -> store(to, change), driver.executor())
                .thenCompose(stored -> driver.perform(command));
        lastChange = changed;
        CompletableFuture<Void> result = changed.copy(); // so that a timeout does not begin the next change
        CompletableFuture<Void> stall = driver.delay(WriteAheadLog.STALL.toNanos());
        stall.thenRun(() -> result.completeExceptionally(new RejectedException(
                RejectionReason.STORAGE, "the disk does not respond: the keys change if it recovers")));
        changed.whenComplete((done, error) -> stall.cancel(false));
        return result;
    }

    private void store(KeyringFile to, UnaryOperator<EncryptionKeys> change) {
        Waits.throwIfClosed(driver, "change the keys");
        EncryptionKeys before = EncryptionKeys.ofAll(keys());
        try {
            to.store(before, change.apply(before));
        } catch (CommandRejectedException e) {
            throw new RejectedException(e.reason(), e.getMessage());
        } catch (IOException e) {
            throw new RejectedException(RejectionReason.STORAGE, "cannot store its keys: " + e, e, null);
        }
    }

    private static byte[] copyOf(byte[] key) {
        EncryptionKeys.checkLength(key);
        return key.clone();
    }
}
