package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Machine;
import dev.grapevine.stack.NodeSettings;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Bound sockets and the event loop that will serve them. */
public final class SocketPlace implements Place, AutoCloseable {
    private final SecureRandom random = new SecureRandom();
    private final SocketWorld world;
    private final Sockets sockets;
    private final Loop loop;

    private boolean taken;

    private SocketPlace(SocketWorld world, Sockets sockets, Loop loop) {
        this.world = world;
        this.sockets = sockets;
        this.loop = loop;
    }

    /**
     * Binds UDP and TCP to the same port.
     *
     * @throws IOException if the address is not local or the port is in use
     */
    static SocketPlace bind(SocketWorld world, Address at) throws IOException {
        Sockets sockets = Sockets.bind(at);
        try {
            Loop given = world.loop();
            return new SocketPlace(world, sockets, given == null ? SharedLoops.OF_PROCESS.take() : given);
        } catch (IOException failed) {
            sockets.close();
            throw failed;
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
    public long epochMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public long entropy() {
        return random.nextLong();
    }

    @Override
    public long randomSeed() {
        Long chosen = world.randomSeed();
        return chosen == null ? random.nextLong() : chosen;
    }

    @Override
    public NodeSettings adjusted(NodeSettings settings) {
        return world.settings().apply(settings);
    }

    @Override
    public <T> T shared(Class<T> type, Supplier<? extends T> maker) {
        return loop.shared(type, maker);
    }

    @Override
    public Host run(Machine machine, HostSettings settings, Consumer<? super Event> listener, Tap tap) {
        settings.held = true;
        Host host = loop.host(machine, sockets, settings.filter(world.filter()), listener, tap);
        taken = true;
        if (world.loop() == null) host.releaseLoopTo(SharedLoops.OF_PROCESS);
        return host;
    }

    @Override
    public void close() throws IOException {
        if (taken) return;
        taken = true;
        if (world.loop() == null) SharedLoops.OF_PROCESS.release(loop);
        sockets.close();
    }
}
