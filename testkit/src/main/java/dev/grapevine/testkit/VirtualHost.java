package dev.grapevine.testkit;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Machine;
import dev.grapevine.runtime.Binding;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.MachineObserver;
import dev.grapevine.runtime.SimulatedCertificates;
import dev.grapevine.runtime.StreamTls;
import dev.grapevine.runtime.TlsCredentials;
import dev.grapevine.sim.BootContext;
import dev.grapevine.sim.Disk;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.IpStack;
import dev.grapevine.sim.MachineFactory;
import dev.grapevine.sim.Simulation;
import dev.grapevine.sim.scenario.SimulatedTls;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.store.SimulatedStorage;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.wire.ProcessSecret;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.random.RandomGenerator;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** A simulated host, which runs one process at a time. */
final class VirtualHost implements Environment, Binding, MachineFactory, SimulatedCertificates {
    private static final Duration NEVER = Duration.ofDays(36_500);
    private static final long HANDSHAKE_NANOS = 6_000_000; // for the cryptography of TLS

    private final Simulation simulation;
    private final VirtualTime time;
    private final Map<Class<?>, Object> shared;
    private final RandomGenerator random;
    private final Host host;
    private final VirtualDisk disk;
    private @Nullable VirtualDriver driver;

    /** Applies to the processes that start from now on. */
    UnaryOperator<NodeSettings> adjustment = UnaryOperator.identity();

    /** Whether the processes that start from now on have their data directory in memory. */
    boolean simulatesDisk;

    VirtualHost(
            Simulation simulation,
            VirtualTime time,
            Map<Class<?>, Object> shared,
            VirtualDisk disk,
            RandomGenerator random) {
        this.disk = disk;
        this.simulation = simulation;
        this.time = time;
        this.shared = shared;
        this.random = random;
        // It boots when a node starts on it, for which a main method may take its time.
        this.host =
                simulation.add(IpStack.IPV4.addresses(simulation.hosts().size()).getFirst(), this, NEVER);
    }

    Host host() {
        return host;
    }

    VirtualDisk disk() {
        return disk;
    }

    void powerOff() {
        simulation.powerOff(host);
        disk.losePower(random);
    }

    @Override
    public <T> @Nullable T standIn(Class<T> type) {
        if (type == SimulatedStorage.class) return simulatesDisk ? type.cast(disk.mount()) : null;
        return type == SimulatedCertificates.class ? type.cast(this) : null;
    }

    @Override
    public TlsCredentials check(SSLContext context, Set<X509Certificate> authorities) {
        return VirtualAuthority.credentialsOf(context, authorities);
    }

    /** Returns the driver of the current or last process. */
    @Nullable
    VirtualDriver driver() {
        return driver;
    }

    /** Runs an action when the current process has ended. */
    @SuppressWarnings("FutureReturnValueIgnored") // the action does not throw
    void onExit(Runnable action) {
        if (driver != null) driver.closed().thenRun(action);
    }

    @Override
    public Binding bind(String name, Address bind, TransportMode mode) {
        return this;
    }

    @Override
    public Address address() {
        return host.address();
    }

    @Override
    public List<Address> addresses() {
        return host.addresses();
    }

    @Override
    public boolean isSimulated() {
        return true;
    }

    @Override
    public long heapBytes() {
        return 1L << 30;
    }

    @Override
    public long epochMillis() {
        return simulation.epochMillis(host);
    }

    @Override
    public byte[] entropy() {
        return ProcessSecret.simulated(random.nextLong());
    }

    @Override
    public long randomSeed() {
        return random.nextLong();
    }

    @Override
    public NodeSettings adjusted(NodeSettings settings) {
        return adjustment.apply(settings);
    }

    @Override
    public <T> T shared(Class<T> type, Supplier<? extends T> factory) {
        return type.cast(shared.computeIfAbsent(type, key -> factory.get()));
    }

    @Override
    public Driver run(Machine machine, DriverSettings settings, MachineObserver observer) {
        Machine hosted = settings.tls() instanceof StreamTls tls
                ? new SimulatedTls(
                        machine,
                        new VirtualCertificates(tls, this::epochMillis),
                        () -> HANDSHAKE_NANOS,
                        new SplittableRandom(random.nextLong()))
                : machine;
        VirtualDriver created =
                new VirtualDriver(simulation, time, host, settings.name(), hosted, observer, simulatesDisk);
        driver = created;
        simulation.restart(host);
        disk.onStart(created);
        return created;
    }

    /** A simulated host keeps its address. */
    @Override
    public void close() {}

    @Override
    public Machine start(BootContext start) {
        if (driver == null) throw new IllegalStateException("no node was started on " + host);
        return driver.machine();
    }

    @Override
    public void published(Event event, Disk unused) {
        if (driver != null) driver.published(event);
    }

    @Override
    public String zone(int index) {
        return driver != null && SimulatedTls.unwrap(driver.machine()) instanceof NodeMachine node
                ? node.membership().self().zone()
                : "";
    }
}
