package dev.grapevine.coordination;

import dev.grapevine.Codec;
import dev.grapevine.DecodingException;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.coordination.engine.Failure;
import dev.grapevine.coordination.engine.JobStore;
import dev.grapevine.coordination.engine.Register;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Keeps the registers of jobs in an LWW map, which counts as control data. It is for a node without an arbiter. */
final class ReplicatedJobStore implements JobStore {
    private final Grapevine node;
    private final LwwMap<Register> map;
    private final Executor afterInput;

    ReplicatedJobStore(Grapevine node, String name, Executor afterInput) {
        this.node = node;
        this.afterInput = afterInput;
        map = node.state()
                .lwwMap(
                        name,
                        Codec.of(
                                Register::encode,
                                bytes -> Register.absent("").visitFields(Fields.reader(ByteBuffer.wrap(bytes)))));
    }

    @Override
    public boolean isReady() {
        return ExtensionHost.of(node).hasSynced();
    }

    @Override
    public boolean isReplicated() {
        return true;
    }

    @Override
    public Register get(String key) {
        try {
            return map.get(key).filter(register -> register.key().equals(key)).orElseGet(() -> Register.absent(key));
        } catch (DecodingException reportedByTheNode) {
            return Register.absent(key);
        }
    }

    @Override
    public Set<String> keys(String prefix) {
        return map.keys(prefix);
    }

    @Override
    public void read(String key, Runnable onDone, Consumer<Failure> onFailure) {
        onDone.run();
    }

    @Override
    public void write(Register previous, Register next, Runnable onDone, Consumer<Failure> onFailure) {
        put(next);
        onDone.run();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the node reports a failure, and the machine repairs it
    private void put(Register register) {
        afterInput.execute(() -> {
            if (register.timeToLiveNanos() > Register.FOREVER_NANOS / 100) map.put(register.key(), register);
            else
                map.put(
                        register.key(),
                        register,
                        Duration.ofNanos(register.timeToLiveNanos()).plusMillis(1));
        });
    }
}
