package dev.grapevine.node;

import dev.grapevine.Grapevine;
import dev.grapevine.TlsOptions;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.internal.Interner;
import dev.grapevine.internal.LruInterner;
import dev.grapevine.internal.Version;
import dev.grapevine.membership.Tags;
import dev.grapevine.node.backup.SetAsideState;
import dev.grapevine.node.health.HealthReasons;
import dev.grapevine.node.health.MachineHealth;
import dev.grapevine.node.keys.KeyringFile;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.node.logging.EventLogger;
import dev.grapevine.node.members.MemberInterner;
import dev.grapevine.node.storage.NodeStore;
import dev.grapevine.node.tls.MemberTls;
import dev.grapevine.recorder.Recorder;
import dev.grapevine.runtime.AdvertisedAddresses;
import dev.grapevine.runtime.Binding;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.Environment;
import dev.grapevine.runtime.SimulatedCertificates;
import dev.grapevine.settings.InvalidSettingException;
import dev.grapevine.settings.SeedParser;
import dev.grapevine.settings.SettingTable;
import dev.grapevine.stack.NodeCommand;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.state.StateEvent;
import dev.grapevine.state.StateReplica;
import dev.grapevine.store.SimulatedStorage;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.engine.TransportSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;

/** Starts one node: validates its settings, binds its sockets, restores its state and runs its machine. */
final class NodeLauncher {
    private static final int MAX_INBOUND_STREAMS = 1_100; // above the protocol's own limit
    private static final int MAX_OUTBOUND_STREAMS = 128; // the transport's pool, probes, and closing connections
    private static final int MAX_BUFFERED_BYTES = 32 << 20; // the largest message plus the data queued behind it
    private static final String VERSION = Version.current();
    private static final String GENERATOR = "L64X128MixRandom";

    private final NodeConfig config;
    private final @Nullable MemberTls tls;
    private final @Nullable String advertise;
    private final TransportSettings transport;

    NodeLauncher(NodeConfig config) {
        this.config = config;
        config.checkCombinations();
        advertise = config.find(SettingTable.ADVERTISE).orElse(null);
        tls = config.tlsWithRules() instanceof TlsOptions options
                ? new MemberTls(
                        config.name,
                        options,
                        config.get(SettingTable.ENCRYPTION_MODE) != EncryptionMode.ACCEPT,
                        Environment.current().standIn(SimulatedCertificates.class))
                : null;
        transport = config.transport(tls == null ? null : tls.initialAdmission());
    }

    /** @param setup called with the node before any event is delivered */
    Grapevine start(Consumer<? super Grapevine> setup) {
        try (Binding binding = Environment.current().bind(config.name, config.bind(), transport.mode())) {
            if (binding.isSimulated() && config.executor != null)
                throw new IllegalArgumentException(
                        "executor cannot be set in a simulation, which runs listeners in virtual time");
            for (String seed : config.seeds())
                if (config.bind().port() == 0 && !binding.isSimulated() && !SeedParser.hasPort(seed))
                    throw new InvalidSettingException(
                            SettingTable.SEEDS,
                            ": seed \"" + seed + "\" needs a port (HOST:PORT), since ",
                            SettingTable.BIND,
                            " has an ephemeral port");
            return run(binding, setup);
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

    private static String reportAdvice(@Nullable Recorder recorder) {
        return recorder == null
                ? "and, if it happens again, a recording: the setting \"record\" names a directory for one"
                : "and the recording in " + recorder.folder();
    }

    private NodeSettings settings(Binding binding, @Nullable AdvertisedAddresses lookup, @Nullable NodeStore store) {
        Address advertised = lookup == null ? fixedAddress(binding.address()) : lookup.initial();
        boolean isLocal = advertised.isLoopback() && (lookup == null || lookup.unresolvedName() == null);
        if (config.keys() == null
                && transport.acceptsPlaintext(false)
                && !config.get(SettingTable.ALLOW_PLAINTEXT)
                && !binding.isSimulated()
                && !(binding.address().isLoopback() && isLocal)) {
            throw new InvalidSettingException(
                    SettingTable.ENCRYPTION_KEY,
                    " is not set: a node on " + (lookup == null || advertise == null ? advertised : advertise)
                            + " needs one, or ",
                    SettingTable.ALLOW_PLAINTEXT,
                    " to run unencrypted");
        }
        return binding.adjusted(new NodeSettings(
                config.get(SettingTable.CLUSTER),
                config.name,
                store == null ? binding.epochMillis() : store.nextGeneration(binding.epochMillis()),
                advertised,
                Tags.of(config.get(SettingTable.TAGS)),
                config.keyringFile(store) instanceof KeyringFile file ? file.load() : config.keys(),
                binding.entropy(),
                config.membership(),
                config.rumors(),
                store == null ? List.of() : store.knownPeers(),
                config.protocolsFor(binding.heapBytes()).withPersistState(store != null),
                transport));
    }

    private Grapevine run(Binding binding, Consumer<? super Grapevine> setup) {
        SimulatedStorage storage = Environment.current().standIn(SimulatedStorage.class);
        NodeStore store = config.find(SettingTable.DATA_DIRECTORY)
                .map(directory -> new NodeStore(directory, config.get(SettingTable.FSYNC_INTERVAL), storage))
                .orElse(null);
        Recorder recorder = null;
        Driver driver = null;
        try {
            long randomSeed = binding.randomSeed();
            AdvertisedAddresses lookup = lookUpAddresses(binding);
            NodeSettings settings = settings(binding, lookup, store);
            NodeMachine machine = new NodeMachine(settings, random(randomSeed), interner(binding));
            EventLogger logger = binding.isSimulated() ? null : new EventLogger(config.name);
            ListenerRegistry listeners = new ListenerRegistry(
                    config.name,
                    settings.protocols().bufferBytes(),
                    settings.protocols().limits());
            MachineHealth health = new MachineHealth(machine, () -> lookup == null ? null : lookup.unresolvedName());
            SetAsideState setAside = new SetAsideState(
                    config.name,
                    store,
                    machine.state().settings().maxBytes(),
                    config.get(SettingTable.DISCARD_SET_ASIDE),
                    binding::epochMillis);
            Consumer<Event> keeper = event -> {
                setAside.onEvent(event);
                if (store != null) store.onEvent(event);
            };
            EventRouter router = new EventRouter(machine, listeners, health, keeper, logger);
            if (config.recording().isPresent())
                recorder = Recorder.tryOpen(
                                config.recording().get(), NodeMachine.KIND, config.name, randomSeed, settings)
                        .orElse(null);
            Machine hosted = recorder == null ? machine : recorder.wrap(machine);
            if (store != null && binding.isSimulated() && storage == null) store.makeDeterministic();
            if (store != null) restore(machine.state(), hosted, binding.epochMillis(), store, keeper);
            if (logger != null) logger.started(binding.address(), settings);
            String unresolved = lookup == null ? null : lookup.unresolvedName();
            if (logger != null && unresolved != null) logger.info(HealthReasons.unresolved(unresolved));
            driver = binding.run(hosted, driverSettings().reportAdvice(reportAdvice(recorder)), router);
            if (tls != null) tls.watch(driver);
            if (!config.get(SettingTable.DISABLE_INSPECTION)) driver.command(new NodeCommand.AllowDiagnosis(VERSION));
            LocalNode node =
                    new LocalNode(config, binding, machine, driver, router, listeners, store, setAside, recorder, tls);
            if (lookup != null) lookup.watch(driver.closed(), driver::isSuspended, driver::post);
            else if (advertise == null && binding.addresses().size() > 1)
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
    private void restore(
            StateReplica state, Machine machine, long epochMillis, NodeStore store, Consumer<Event> keeper) {
        Effects effects = new Effects();
        machine.handle(new Input.WallClock(epochMillis), 0, effects);
        store.restore(state, command -> {
            machine.handle(new Input.CommandReceived(0, command), 0, effects);
            for (Effect effect : effects.list())
                if (effect instanceof Effect.Publish(StateEvent event)) keeper.accept(event);
            effects.clear();
        });
    }

    /** Returns null if the settings name the advertised address outright. */
    private @Nullable AdvertisedAddresses lookUpAddresses(Binding binding) {
        boolean isFixed = advertise == null ? !binding.address().isWildcard() : Address.parse(advertise, 0) != null;
        if (isFixed) return null;
        if (binding.isSimulated())
            throw new IllegalArgumentException("advertise must be an IP address in a simulation: " + advertise);
        return AdvertisedAddresses.find(binding.address(), advertise, config.seeds());
    }

    private Address fixedAddress(Address bound) {
        return advertise == null ? bound : Objects.requireNonNull(Address.parse(advertise, bound.port()));
    }
}
