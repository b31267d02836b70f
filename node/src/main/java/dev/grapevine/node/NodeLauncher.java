package dev.grapevine.node;

import dev.grapevine.Grapevine;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.internal.Interner;
import dev.grapevine.internal.LruInterner;
import dev.grapevine.internal.Version;
import dev.grapevine.node.health.HealthReasons;
import dev.grapevine.node.health.MachineHealth;
import dev.grapevine.node.keys.KeyringFile;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.node.logging.EventLogger;
import dev.grapevine.node.members.MemberInterner;
import dev.grapevine.node.seeds.SeedParser;
import dev.grapevine.node.storage.NodeStore;
import dev.grapevine.node.tls.MemberTls;
import dev.grapevine.recorder.Recorder;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.runtime.AdvertisedAddresses;
import dev.grapevine.runtime.Binding;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.Environment;
import dev.grapevine.stack.NodeCommand;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.state.StateEvent;
import dev.grapevine.state.StateReplica;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.engine.TransportSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;

/** Starts one node: validates its settings, binds its sockets, restores its state and runs its machine. */
final class NodeLauncher {
    private static final int MAX_INBOUND_STREAMS = 1_100; // above the protocol's own limit

    private static final int MAX_OUTBOUND_STREAMS =
            128; // the transport's pool, probes, and connections that are closing

    private static final int MAX_BUFFERED_BYTES = 32 << 20; // the largest message plus the data queued behind it

    private static final String VERSION = Version.current();

    private static final String GENERATOR = "L64X128MixRandom";

    private final NodeConfig config;
    private final @Nullable MemberTls tls;
    private final TransportSettings transport;

    NodeLauncher(NodeConfig config) {
        this.config = config;
        tls = config.tls == null
                ? null
                : new MemberTls(config.name, config.tls, config.transport.encryption() != EncryptionMode.ACCEPT);
        transport = config.transport.withTls(tls == null ? null : tls.initialAdmission());
    }

    /** @param setup called with the node before any event is delivered; null for none */
    Grapevine start(@Nullable Consumer<? super Grapevine> setup) {
        return withBinding(binding -> run(binding, setup == null ? node -> {} : setup));
    }

    private <T> T withBinding(Function<Binding, T> starter) {
        try (Binding binding = Environment.current().bind(config.name, config.bind, config.transport.mode())) {
            if (binding.isSimulated() && config.executor != null)
                throw new IllegalArgumentException(
                        "executor cannot be set in a simulation, which runs listeners in virtual time");
            if (binding.isSimulated() && tls != null)
                throw new IllegalArgumentException(
                        "tls cannot be set in a simulation, since a handshake is not deterministic");
            for (String seed : config.seeds)
                if (config.bind.port() == 0 && !binding.isSimulated() && !SeedParser.hasPort(seed))
                    throw new IllegalArgumentException(
                            "seed \"" + seed + "\" needs a port (HOST:PORT), since this node binds an ephemeral port");
            return starter.apply(binding);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static SplittableGenerator random(long seed) {
        return RandomGeneratorFactory.<SplittableGenerator>of(GENERATOR).create(seed);
    }

    /** A real node is usually alone in its JVM, where interning its state would only cost time and memory. */
    private static Interner interner(Binding binding) {
        return binding.shared(Interner.class, () -> binding.isSimulated() ? new LruInterner() : new MemberInterner());
    }

    private DriverSettings driverSettings() {
        return DriverSettings.named(config.name)
                .maxStreams(MAX_INBOUND_STREAMS, MAX_OUTBOUND_STREAMS)
                .maxBufferedBytes(MAX_BUFFERED_BYTES)
                .readBytes(DriverSettings.MAX_READ_BYTES) // several batches, so that most need no reassembly
                .tls(tls)
                .listeners(config.executor);
    }

    private NodeSettings settings(Binding binding, @Nullable AdvertisedAddresses lookup, @Nullable NodeStore store) {
        Address advertised = lookup == null ? fixedAddress(binding.address()) : lookup.initial();
        boolean isLocal = advertised.isLoopback() && (lookup == null || lookup.unresolvedName() == null);
        if (config.keys == null
                && transport.acceptsPlaintext(false)
                && !config.allowPlaintext
                && !binding.isSimulated()
                && !(binding.address().isLoopback() && isLocal)) {
            throw new IllegalArgumentException("encryptionKey is not set: a node on "
                    + (lookup == null || config.advertised == null ? advertised : config.advertised)
                    + " needs one, or allowPlaintext to run unencrypted");
        }
        if (config.keys == null && tls == null && config.transport.encryption() != EncryptionMode.REQUIRE)
            throw new IllegalArgumentException("encryptionMode needs an encryptionKey, which is not set");
        MembershipSettings membership = MembershipSettings.of(config.profile);
        if (config.probeInterval != null) membership = membership.probeInterval(config.probeInterval);
        if (config.suspicionTimeout != null) membership = membership.suspicionTimeout(config.suspicionTimeout);
        if (config.phiThreshold > 0) membership = membership.phiAccrual(config.phiThreshold);
        if (config.reapFailedAfter != null) membership = membership.reapFailedAfter(config.reapFailedAfter);
        if (config.partialView) membership = membership.withPartialView();
        if (config.partialView && config.dataDirectory != null)
            throw new IllegalArgumentException("partialView cannot be combined with dataDirectory");
        long periodNanos =
                config.gossipInterval == null ? membership.gossipIntervalNanos() : config.gossipInterval.toNanos();
        return binding.adjusted(new NodeSettings(
                config.cluster,
                config.name,
                store == null ? binding.epochMillis() : store.nextGeneration(binding.epochMillis()),
                advertised,
                config.tags,
                config.keyringFile() instanceof KeyringFile file ? file.load() : config.keys,
                binding.entropy(),
                membership,
                new RumorSettings(periodNanos, config.fanout, config.gossipMode, false),
                store == null ? List.of() : store.knownPeers(),
                config.protocolsFor(binding.heapBytes()).withPersistState(store != null),
                transport));
    }

    private Grapevine run(Binding binding, Consumer<? super Grapevine> setup) {
        NodeStore store =
                config.dataDirectory == null ? null : new NodeStore(config.dataDirectory, config.fsyncInterval);
        Recorder recorder = null;
        Driver driver = null;
        try {
            long randomSeed = binding.randomSeed();
            AdvertisedAddresses lookup = lookUpAddresses(binding);
            NodeSettings settings = settings(binding, lookup, store);
            NodeMachine machine = new NodeMachine(settings, random(randomSeed), interner(binding));
            EventLogger logger = binding.isSimulated() ? null : new EventLogger(config.name);
            ListenerRegistry listeners =
                    new ListenerRegistry(config.name, settings.protocols().bufferBytes());
            MachineHealth health = new MachineHealth(machine, () -> lookup == null ? null : lookup.unresolvedName());
            EventRouter router =
                    new EventRouter(machine, listeners, health, store == null ? null : store::onEvent, logger);
            if (config.recording != null)
                recorder = Recorder.open(config.recording, NodeMachine.KIND, config.name, randomSeed, settings);
            Machine hosted = recorder == null ? machine : recorder.wrap(machine);
            if (store != null && binding.isSimulated()) store.makeDeterministic();
            if (store != null) restore(machine.state(), hosted, binding.epochMillis(), store);
            if (logger != null) logger.started(binding.address(), settings);
            String unresolved = lookup == null ? null : lookup.unresolvedName();
            if (logger != null && unresolved != null) logger.info(HealthReasons.unresolved(unresolved));
            driver = binding.run(hosted, driverSettings(), router);
            if (tls != null) tls.watch(driver);
            if (config.inspectable) driver.command(new NodeCommand.AllowDiagnosis(VERSION));
            if (store != null) store.onError(driver::reportDiskError);
            LocalNode node = new LocalNode(config, binding, machine, driver, router, listeners, store, recorder, tls);
            if (lookup != null) lookup.watch(driver.closed(), driver::isSuspended, driver::post);
            else if (config.advertised == null && binding.addresses().size() > 1)
                driver.post(new MemberCommand.SetListenAddresses(binding.addresses()));
            node.start(config, logger, setup);
            return node;
        } catch (RuntimeException | Error e) {
            if (driver != null) driver.close();
            if (recorder != null) recorder.close();
            try {
                if (store != null) store.close();
            } catch (RuntimeException suppressed) {
                e.addSuppressed(suppressed);
            }
            throw e;
        }
    }

    /** Replays the persisted state as the machine's first inputs, before peers or the application can reach it. */
    private void restore(StateReplica state, Machine machine, long epochMillis, NodeStore store) {
        Effects effects = new Effects();
        machine.handle(new Input.WallClock(epochMillis), 0, effects);
        store.restore(state, command -> {
            machine.handle(new Input.CommandReceived(0, command), 0, effects);
            for (Effect effect : effects.list())
                if (effect instanceof Effect.Publish(StateEvent.Persist persist)) store.onEvent(persist);
            effects.clear();
        });
    }

    /** Returns null if the settings name the advertised address outright. */
    private @Nullable AdvertisedAddresses lookUpAddresses(Binding binding) {
        boolean isFixed = config.advertised == null
                ? !binding.address().isWildcard()
                : Address.parse(config.advertised, 0) != null;
        if (isFixed) return null;
        if (binding.isSimulated())
            throw new IllegalArgumentException("advertise must be an IP address in a simulation: " + config.advertised);
        return AdvertisedAddresses.find(binding.address(), config.advertised, config.seeds);
    }

    private Address fixedAddress(Address bound) {
        return config.advertised == null ? bound : parseBindAddress(config.advertised, bound.port());
    }

    static Address parseBindAddress(String text, int port) {
        Address address = Address.parse(text, port);
        if (address == null)
            throw new IllegalArgumentException(
                    "invalid bind address \"" + text + "\": expected IP or IP:PORT, such as 10.0.0.5:7946");
        return address;
    }
}
