package dev.grapevine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.GossipMode;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.membership.MembershipSettings;
import dev.grapevine.membership.MembershipSettings.Profile;
import dev.grapevine.membership.Tags;
import dev.grapevine.recorder.Recorder;
import dev.grapevine.recorder.RecorderSettings;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.HostSettings;
import dev.grapevine.runtime.OwnAddress;
import dev.grapevine.runtime.OwnName;
import dev.grapevine.runtime.Place;
import dev.grapevine.runtime.World;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.stack.ProtocolSettings;
import dev.grapevine.state.StateEvent;
import dev.grapevine.state.StateReplica;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.wire.KeyRing;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;

/** Configures and starts a node. The defaults suit a single data center. Not thread-safe; use one builder per node. */
public final class Builder {
    private static final int MAX_INBOUND_STREAMS = 1_100; // above the protocol's own limit
    private static final int MAX_BUFFERED_BYTES = 32 << 20; // the largest message plus the data queued behind it
    private static final String GENERATOR = "L64X128MixRandom";
    private static final int DEFAULT_PORT = 7946;

    private final String name;
    private final List<String> seeds = new ArrayList<>();
    private final Listeners listeners = new Listeners();
    private String cluster = "default";
    private Profile profile = Profile.LAN;
    private @Nullable Duration probe;
    private @Nullable Duration suspicion;
    private double phiThreshold;
    private @Nullable Duration forgetFailed;
    private boolean partial;
    private boolean inspectable = true;
    private Address bind = Address.loopback(0);
    private @Nullable String advertised;
    private Tags tags = Tags.NONE;
    private @Nullable KeyRing keys;
    private boolean clearText;
    private @Nullable Path directory;
    private Duration sync = Duration.ofSeconds(1);
    private GossipMode exchange = GossipMode.PUSH_PULL;
    private int fanout = 1;
    private @Nullable Duration interval;
    private @Nullable Executor executor;
    private ProtocolSettings parts = ProtocolSettings.DEFAULT;
    private @Nullable RecorderSettings recording;

    Builder(String name) {
        this.name = name;
    }

    /**
     * Sets the cluster name; the default is {@code default}. Packets from other clusters are dropped before they are
     * decoded.
     */
    public Builder cluster(String cluster) {
        if (cluster.isBlank()) throw new IllegalArgumentException("the cluster has no name: is its variable set?");
        this.cluster = cluster;
        return this;
    }

    /** Selects the timeouts for a kind of network: {@code LOCAL}, {@code LAN} (the default) or {@code WAN}. */
    public Builder profile(Profile profile) {
        this.profile = profile;
        return this;
    }

    /**
     * Sets the failure detector's probe interval; the default comes from the profile (LAN: 1 s). A longer interval
     * sends less traffic and detects crashes later; {@code grapevine sim sweep} quantifies the trade-off.
     */
    public Builder probe(Duration interval) {
        this.probe = positive(interval);
        return this;
    }

    /**
     * Sets how long a suspect has to refute before it is declared failed, in a cluster of ten; the timeout grows with
     * the cluster size. The default comes from the profile (LAN: 400 ms). A longer timeout tolerates longer pauses and
     * detects crashes later.
     */
    public Builder suspicion(Duration time) {
        this.suspicion = positive(time);
        return this;
    }

    /**
     * Enables the phi accrual failure detector (Hayashibara et al., 2004), which adapts the time until a suspicion to
     * the delays observed for each member. Without it, a member has half a {@link #probe} to respond.
     *
     * @param threshold {@code > 0}, typically 8; the time until a suspicion is proportional to it
     */
    public Builder phiAccrual(double threshold) {
        if (!(threshold > 0)) throw new IllegalArgumentException("a threshold of " + threshold + " is not positive");
        this.phiThreshold = threshold;
        return this;
    }

    private static Duration positive(Duration time) {
        if (!time.isPositive()) throw new IllegalArgumentException("a time of " + time + " is not positive");
        return time;
    }

    /**
     * Sets how long a failed member stays in the member list; the default is three days. It is then reaped together
     * with its state, and an event reports this. The shortest setting in the cluster applies.
     */
    public Builder forgetFailedAfter(Duration time) {
        this.forgetFailed = positive(time);
        return this;
    }

    /**
     * Keeps a partial view (HyParView) instead of the full member list, for very large clusters. All nodes of the
     * cluster must use it. Rumors, topics and aggregates still reach every member; features that need the full member
     * list are rejected.
     */
    public Builder partialView() {
        this.partial = true;
        return this;
    }

    /**
     * Sets the address to bind for both UDP and TCP. The default is {@code 127.0.0.1:0}: loopback only, on an ephemeral
     * port.
     *
     * @param address {@code 10.0.0.5} or {@code [::]:7946}; the default port is 7946, and port 0 picks a free one
     * @throws IllegalArgumentException if it is not an IP literal
     */
    public Builder bind(String address) {
        this.bind = literal(address, DEFAULT_PORT);
        return this;
    }

    /**
     * Sets the address advertised to other members, if it differs from the bind address. A node bound to the wildcard
     * address starts by advertising a private address, preferably on the interface of the default route, and switches
     * to the address that a peer observes.
     *
     * @param address {@code 10.0.0.5:7946}, an interface name such as {@code eth0}, or {@code host:7946}, which is
     *     re-resolved periodically; the default port is the bound port
     * @throws IllegalArgumentException if it is none of these
     */
    public Builder advertise(String address) {
        String fault = Address.parse(address, 0) == null ? Seeds.fault(address) : null;
        if (fault != null) throw new IllegalArgumentException("the advertised address \"" + address + "\" " + fault);
        this.advertised = address;
        return this;
    }

    /**
     * Adds seeds to join through, as {@code host:port} or {@code [v6]:port}; one string may hold a comma-separated
     * list. The default port is this node's own. The node re-resolves host names and retries indefinitely.
     *
     * @throws IllegalArgumentException if a seed is malformed or empty
     */
    public Builder seeds(String... seeds) {
        for (String seed : seeds)
            this.seeds.addAll(Seeds.parse(Objects.requireNonNull(seed, "a seed is null: is its variable set?")));
        return this;
    }

    /**
     * Sets this node's tags, which are visible to all members.
     *
     * @throws IllegalArgumentException if they exceed {@link Tags#MAX_BYTES}, a key is empty, or the {@code weight} tag
     *     is not a valid {@link Ring} weight
     */
    public Builder tags(Map<String, String> tags) {
        this.tags = Participants.ownTags(tags);
        return this;
    }

    /**
     * Encrypts all traffic with AES-256-GCM. All nodes of a cluster need the same key.
     *
     * @param key 32 bytes
     */
    public Builder key(byte[] key) {
        this.keys = KeyRing.of(key);
        return this;
    }

    /**
     * Like {@link #key(byte[])}, with a Base64 key as printed by {@code grapevine keygen}.
     *
     * @param base64 32 bytes in Base64
     * @throws IllegalArgumentException if it is invalid; the message does not include the key
     */
    public Builder key(String base64) {
        Objects.requireNonNull(base64, "the key is null: is its variable set?");
        byte[] key;
        try {
            key = Base64.getDecoder().decode(base64.strip());
        } catch (IllegalArgumentException notBase64) {
            key = new byte[0];
        }
        if (key.length != 32)
            throw new IllegalArgumentException("the key is not 32 bytes in Base64: make one with"
                    + " \"grapevine keygen\" or \"openssl rand -base64 32\"");
        return key(key);
    }

    /**
     * Allows unencrypted traffic on a non-loopback address, where anyone on the network can read and forge packets.
     * Without this, such a node fails to start unless it has an encryption key.
     */
    public Builder inClearOnTheNetwork() {
        this.clearText = true;
        return this;
    }

    /**
     * Persists the node's generation, peer addresses and replicated state in this directory, across restarts. By
     * default nothing is persisted. Each node needs its own directory.
     */
    public Builder directory(Path directory) {
        this.directory = directory;
        return this;
    }

    /**
     * Sets the maximum delay between a write and its fsync in the {@link #directory}; the default is one second. Zero
     * syncs every batch of writes at once. This bounds what a power failure can lose; a process crash loses nothing
     * that was handed to the operating system. To wait for the fsync, use {@link ReplicatedState#flush}.
     */
    public Builder sync(Duration sync) {
        this.sync = sync;
        return this;
    }

    /** Sets how rumors are exchanged: push, pull or push-pull (the default). */
    public Builder exchange(GossipMode exchange) {
        this.exchange = exchange;
        return this;
    }

    /** Sets the number of random peers contacted in each rumor round, {@code 1..32}; the default is 1. */
    public Builder fanout(int fanout) {
        this.fanout = fanout;
        return this;
    }

    /** Sets the interval between rumor rounds, {@code > 0}; the default comes from the profile (LAN: 200 ms). */
    public Builder interval(Duration interval) {
        this.interval = positive(interval);
        return this;
    }

    /**
     * Sets the executor for listeners; the default is a virtual thread. The event loop never calls it directly, so it
     * may block or run tasks on the calling thread.
     */
    public Builder executor(Executor executor) {
        this.executor = executor;
        return this;
    }

    /**
     * Limits the memory for topic messages retained for retransmission; the default is 32 MiB.
     *
     * @throws IllegalArgumentException if less than 2 MiB
     */
    public Builder topicMemory(long bytes) {
        this.parts = parts.withTopicBufferBytes(bytes);
        return this;
    }

    /**
     * Limits the average bandwidth of state replication; the default is 1 MiB per second. Small and recent entries have
     * priority.
     *
     * @throws IllegalArgumentException if less than 1024
     */
    public Builder stateBytesPerSecond(long bytes) {
        this.parts = parts.withStateBytesPerSecond(bytes);
        return this;
    }

    /**
     * Rejects inspection requests from tools such as {@code grapevine members --addr}. By default the node responds to
     * any client that has the encryption key, or to any client at all in an unencrypted cluster.
     */
    public Builder refuseInspection() {
        this.inspectable = false;
        return this;
    }

    /**
     * Records all inputs of this node, up to 64 MiB, so that {@code grapevine replay} can reproduce the run exactly.
     */
    public Builder record(Path directory) {
        this.recording = RecorderSettings.in(directory);
        return this;
    }

    /**
     * Like {@link #record(Path)}, with a size limit of at least 1 MiB. Beyond the limit the oldest segment is deleted,
     * and exact replay is no longer possible.
     */
    public Builder record(Path directory, long maxBytes) {
        this.recording = RecorderSettings.in(directory).withRingBytes(maxBytes);
        return this;
    }

    /**
     * Binds the sockets and starts the node.
     *
     * @throws UncheckedIOException if the address cannot be bound or the data directory is unusable
     * @throws IllegalArgumentException if settings conflict or exceed a limit
     */
    public Grapevine start() {
        return in(place -> run(place, node -> {}));
    }

    /**
     * Like {@link #start()}, with a callback for registering listeners and handlers.
     *
     * @param first called with the node before any event is delivered, so the listeners it adds miss nothing
     */
    public Grapevine start(Consumer<? super Grapevine> first) {
        Subscription all = listeners.add(event -> {}); // events are dropped while there is no listener
        try {
            return in(place -> run(place, first));
        } finally {
            all.close();
        }
    }

    private <T> T in(Function<Place, T> starter) {
        try (Place place = World.current().place(name, bind)) {
            if (place.isSimulated() && executor != null)
                throw new IllegalArgumentException("a simulation runs its listeners itself: leave the executor out");
            for (String seed : seeds)
                if (bind.port() == 0 && !place.isSimulated() && !Seeds.hasPort(seed))
                    throw new IllegalArgumentException("the seed \"" + seed
                            + "\" has no port, and this node's own is a random one: name the seed as HOST:PORT");
            return starter.apply(place);
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private static SplittableGenerator random(long seed) {
        return RandomGeneratorFactory.<SplittableGenerator>of(GENERATOR).create(seed);
    }

    private HostSettings limits() {
        return HostSettings.named(name)
                .maxStreams(MAX_INBOUND_STREAMS, 64)
                .maxBufferedBytes(MAX_BUFFERED_BYTES)
                .listeners(executor);
    }

    private NodeSettings settings(Place place, @Nullable OwnName named, @Nullable NodeStore store) {
        Address reachable = named == null ? reachable(place.address()) : named.address();
        if (keys == null
                && !clearText
                && !place.isSimulated()
                && !(place.address().isLoopback() && reachable.isLoopback())) {
            throw new IllegalArgumentException("a node on " + reachable
                    + " needs a key, or inClearOnTheNetwork() if everyone there may read along");
        }
        MembershipSettings times = MembershipSettings.of(profile);
        if (probe != null) times = times.probeInterval(probe);
        if (suspicion != null) times = times.suspicionTimeout(suspicion);
        if (phiThreshold > 0) times = times.phiAccrual(phiThreshold);
        if (forgetFailed != null) times = times.reapFailedAfter(forgetFailed);
        if (partial) times = times.withPartialView();
        if (partial && directory != null)
            throw new IllegalArgumentException("a node that knows its neighbours only keeps no state in a directory");
        long periodNanos = interval == null ? times.gossipIntervalNanos() : interval.toNanos();
        return place.adjusted(new NodeSettings(
                cluster,
                name,
                store == null ? place.epochMillis() : store.nextGeneration(place.epochMillis()),
                reachable,
                tags,
                keys,
                place.entropy(),
                times,
                new RumorSettings(periodNanos, fanout, exchange, false),
                store == null ? List.of() : store.addresses(),
                parts.withPersistState(store != null)));
    }

    private Grapevine run(Place place, Consumer<? super Grapevine> first) {
        NodeStore store = directory == null ? null : new NodeStore(directory, sync);
        Recorder recorder = null;
        Driver driver = null;
        try {
            long randomSeed = place.randomSeed();
            OwnName named = named(place);
            NodeSettings settings = settings(place, named, store);
            NodeMachine machine =
                    new NodeMachine(settings, random(randomSeed), place.shared(Interner.class, Interner::new));
            Journal journal = place.isSimulated() ? null : new Journal(name);
            Watch watch = new Watch(machine, listeners, store == null ? null : store::onEvent, journal);
            if (recording != null) recorder = Recorder.open(recording, NodeMachine.KIND, name, randomSeed, settings);
            Machine hosted = recorder == null ? machine : recorder.around(machine);
            if (store != null) restore(machine.state(), hosted, place.epochMillis(), store);
            if (journal != null)
                journal.started("listens on " + place.address() + ", cluster \"" + cluster + "\", "
                        + (keys == null ? "in clear" : "sealed"));
            driver = place.run(hosted, limits(), listeners::publish, watch);
            if (store != null) store.onTrouble(driver::disk);
            Resources resources = new Resources(name, store, recorder);
            Grapevine node = new Grapevine(name, machine, driver, watch, resources, listeners, inspectable);
            if (advertised == null && place.address().isWildcard()) {
                Driver listening = driver;
                OwnName.followAll(
                        place.address().port(),
                        node::isClosed,
                        all -> listening.command(new MemberCommand.SetListenAddresses(all)));
            }
            node.willJoin(seeds);
            first.accept(node);
            driver.open();
            node.joinSeeds();
            if (store != null) Services.withdrawEarlierSoon(node, driver);
            if (named != null) named.follow(node::isClosed, node::setAdvertised);
            return node;
        } catch (RuntimeException | Error failed) {
            if (driver != null) driver.close();
            if (recorder != null) recorder.close();
            try {
                if (store != null) store.close();
            } catch (RuntimeException alsoFailed) {
                failed.addSuppressed(alsoFailed);
            }
            throw failed;
        }
    }

    /** Replays the persisted state as the machine's first inputs, before peers or the application can reach it. */
    private void restore(StateReplica state, Machine machine, long epochMillis, NodeStore store) {
        Effects effects = new Effects();
        machine.handle(new Input.WallClock(epochMillis), 0, effects);
        store.restore(state, command -> {
            machine.handle(new Input.CommandReceived(0, command), 0, effects);
            for (Effect effect : effects.list())
                if (effect instanceof Effect.Publish(StateEvent.Persist kept)) store.onEvent(kept);
            effects.clear();
        });
    }

    /** Resolves the advertised host or interface name; returns null if an IP literal or nothing is advertised. */
    private @Nullable OwnName named(Place place) {
        if (advertised == null || Address.parse(advertised, 0) != null) return null;
        if (place.isSimulated())
            throw new IllegalArgumentException("a simulation has no \"" + advertised + "\": advertise an address");
        int colon = advertised.indexOf(':');
        return colon < 0
                ? OwnName.find(advertised, place.address().port())
                : OwnName.find(advertised.substring(0, colon), Integer.parseInt(advertised.substring(colon + 1)));
    }

    private Address reachable(Address bound) {
        if (advertised != null) return literal(advertised, bound.port());
        if (!bound.isWildcard()) return bound;
        Address own = OwnAddress.choose(bound.port());
        if (own == null)
            throw new IllegalArgumentException("this node listens on all addresses, and none"
                    + " is private: set \"advertise\" to the one at which the other members reach it");
        return own;
    }

    private static Address literal(String text, int port) {
        Address address = Address.parse(text, port);
        if (address == null) throw new IllegalArgumentException(text + " is no address like 10.0.0.5:7946");
        return address;
    }
}
