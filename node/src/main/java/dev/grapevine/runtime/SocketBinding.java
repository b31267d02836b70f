package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.Machine;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.wire.ProcessSecret;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.function.Supplier;

/** Bound sockets and the event loop that will serve them. */
public final class SocketBinding implements Binding {
    private final SecureRandom random = new SecureRandom();
    private final SocketEnvironment environment;
    private final Sockets sockets;
    private final EventLoop loop;

    private boolean released;

    /**
     * Binds the sockets; see {@link Sockets#bindDualStack}.
     *
     * @throws IOException if the address is not local or the port is in use
     */
    SocketBinding(SocketEnvironment environment, Address at, TransportMode mode) throws IOException {
        this.environment = environment;
        sockets = Sockets.bindDualStack(at, mode);
        try {
            EventLoop configured = environment.loop();
            loop = configured == null ? EventLoopPool.DEFAULT.acquire() : configured;
        } catch (IOException e) {
            sockets.close();
            throw e;
        }
    }

    @Override
    public Address address() {
        return sockets.address();
    }

    @Override
    public boolean isSimulated() {
        return false;
    }

    @Override
    public long heapBytes() {
        return Runtime.getRuntime().maxMemory();
    }

    @Override
    public long epochMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public byte[] entropy() {
        return ProcessSecret.generate(random);
    }

    @Override
    public long randomSeed() {
        Long chosen = environment.randomSeed();
        return chosen == null ? random.nextLong() : chosen;
    }

    @Override
    public NodeSettings adjusted(NodeSettings settings) {
        return environment.settings().apply(settings);
    }

    @Override
    public <T> T shared(Class<T> type, Supplier<? extends T> factory) {
        return loop.shared(type, factory);
    }

    @Override
    public SocketDriver run(Machine machine, DriverSettings settings, MachineObserver observer) {
        SocketDriver driver = loop.start(
                environment.machine().apply(machine),
                sockets,
                settings.filter(environment.filter()),
                event -> {},
                observer);
        released = true;
        if (environment.loop() == null) driver.releaseLoopTo(EventLoopPool.DEFAULT);
        return driver;
    }

    @Override
    public void close() throws IOException {
        if (released) return;
        released = true;
        if (environment.loop() == null) EventLoopPool.DEFAULT.release(loop);
        sockets.close();
    }
}
