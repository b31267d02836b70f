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

/** The settings of a node. The defaults suit one data centre. Not thread-safe; use a separate builder for each node. */
public final class Builder {
    private static final int MAX_INBOUND_STREAMS = 1_100; // more than the machine allows
    private static final int MAX_BUFFERED_BYTES = 32 << 20; // the largest message, and what waits behind it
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
     * The name of the cluster, by default {@code default}. Nodes drop packets of other clusters before they decode
     * them.
     */
    public Builder cluster(String cluster) {
        if (cluster.isBlank()) throw new IllegalArgumentException("the cluster has no name: is its variable set?");
        this.cluster = cluster;
        return this;
    }

    /** Timeouts for a kind of network: {@code LOCAL}, {@code LAN} (the default) or {@code WAN}. */
    public Builder profile(Profile profile) {
        this.profile = profile;
        return this;
    }

    /**
     * Time between two probes, each of which asks one member whether it lives; by default the profile's (lan: 1 s). A
     * longer time costs less and finds crashes later: {@code grapevine sim sweep} shows by how much.
     */
    public Builder probe(Duration interval) {
        this.probe = positive(interval);
        return this;
    }

    /**
     * How long a suspect may stay silent before it counts as failed, in a cluster of ten; larger clusters wait longer. By
     * default the profile's (lan: 400 ms). A longer time spares nodes that pause, and finds crashes later.
     */
    public Builder suspicion(Duration time) {
        this.suspicion = positive(time);
        return this;
    }

    /**
     * Learns for how long members pause or are cut off, and waits so long before it suspects them: phi accrual. Without
     * it, each member has half a {@link #probe} period to answer.
     *
     * @param threshold {@code > 0}; 8 is usual. The time until a suspicion is proportional to it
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
     * How long the cluster remembers a failed member; the default is three days. After that the member is forgotten
     * with everything that belongs to it, and an event reports this. The shortest time in the cluster counts.
     */
    public Builder forgetFailedAfter(Duration time) {
        this.forgetFailed = positive(time);
        return this;
    }

    /**
     * Lets the node know a few neighbours instead of every member. This works for clusters of any size, if all their
     * nodes use it. Rumors, topics and aggregates still reach everybody. Features that need a list of all members are
     * refused.
     */
    public Builder partialView() {
        this.partial = true;
        return this;
    }

    /**
     * Where to listen for datagrams and streams. The default is {@code 127.0.0.1:0}: only this computer, on any free
     * port.
     *
     * @param address {@code 10.0.0.5}, {@code [::]:7946}; the default port is 7946, and port 0 picks a free one
     * @throws IllegalArgumentException if it is not a literal address
     */
    public Builder bind(String address) {
        this.bind = literal(address, DEFAULT_PORT);
        return this;
    }

    /**
     * The address at which others reach this node, if it differs from the bound one. A node bound to all addresses
     * first announces a private one, if possible on the interface of the default route. Later it announces the one that
     * a peer reports.
     *
     * @param address {@code 10.0.0.5:7946}, the name of an interface such as {@code eth0}, or {@code host:7946}, which
     *     is looked up again and again; the default port is the bound one
     * @throws IllegalArgumentException if it is none of these
     */
    public Builder advertise(String address) {
        String fault = Address.parse(address, 0) == null ? Seeds.fault(address) : null;
        if (fault != null) throw new IllegalArgumentException("the advertised address \"" + address + "\" " + fault);
        this.advertised = address;
        return this;
    }

    /**
     * Members to join, {@code host:port} or {@code [v6]:port}; one string may contain several, separated by commas. The
     * default port is this node's own. The node looks names up repeatedly and never stops trying.
     *
     * @throws IllegalArgumentException if one is malformed or empty; the message explains the reason
     */
    public Builder seeds(String... seeds) {
        for (String seed : seeds)
            this.seeds.addAll(Seeds.parse(Objects.requireNonNull(seed, "a seed is null: is its variable set?")));
        return this;
    }

    /**
     * Attributes of this node that all members see.
     *
     * @throws IllegalArgumentException if they exceed {@link Tags#MAX_BYTES}, a key is empty, or the tag {@code
     *     weight} is no weight for a {@link Ring}
     */
    public Builder tags(Map<String, String> tags) {
        this.tags = Participants.ownTags(tags);
        return this;
    }

    /** Encrypts every packet with this key of 32 bytes, by AES-256-GCM. All nodes of a cluster need the same key. */
    public Builder key(byte[] key) {
        this.keys = KeyRing.of(key);
        return this;
    }

    /**
     * Like {@link #key(byte[])}, with the key as text. {@code grapevine keygen} makes one.
     *
     * @param base64 32 bytes in Base64
     * @throws IllegalArgumentException if it is not; the message does not repeat the text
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
     * Sends packets without encryption although the address is not loopback. Everybody on the network can then read and
     * forge them. Without this, a node outside loopback needs a key to start.
     */
    public Builder inClearOnTheNetwork() {
        this.clearText = true;
        return this;
    }

    /**
     * Where to store members, the generation and this node's state for the next start. By default nothing is stored.
     * Each node needs its own directory.
     */
    public Builder directory(Path directory) {
        this.directory = directory;
        return this;
    }

    /**
     * How long after a write it is forced to the disk of the {@link #directory}; the default is a second. With zero, a
     * write counts as stored only after that. A killed process loses nothing either way; a power failure loses writes
     * that were not forced.
     */
    public Builder sync(Duration sync) {
        this.sync = sync;
        return this;
    }

    /** Which side sends news in an exchange of rumors; the default is push-pull. */
    public Builder exchange(GossipMode exchange) {
        this.exchange = exchange;
        return this;
    }

    /** Number of random members in each exchange of rumors, {@code 1..32}; the default is 1. */
    public Builder fanout(int fanout) {
        this.fanout = fanout;
        return this;
    }

    /** Time between exchanges of rumors, {@code > 0}; the default is the profile's gossip interval (lan: 200 ms). */
    public Builder interval(Duration interval) {
        this.interval = positive(interval);
        return this;
    }

    /**
     * Runs the listeners; by default a virtual thread that lives while there are events. The node never waits for it:
     * the executor may block, or run tasks on the calling thread.
     */
    public Builder executor(Executor executor) {
        this.executor = executor;
        return this;
    }

    /**
     * Most bytes of topic messages that this node keeps for members that lack them; the default is 32 MiB.
     *
     * @throws IllegalArgumentException if less than 2 MiB
     */
    public Builder topicMemory(long bytes) {
        this.parts = parts.withTopicBufferBytes(bytes);
        return this;
    }

    /**
     * Most bytes that replicated state may send per second on average; the default is 1 MiB. Small and new entries go
     * first.
     *
     * @throws IllegalArgumentException if less than 1024
     */
    public Builder stateBytesPerSecond(long bytes) {
        this.parts = parts.withStateBytesPerSecond(bytes);
        return this;
    }

    /**
     * Refuses the questions of tools such as {@code grapevine members --at}. By default the node answers whoever has the
     * cluster's key, and in a cluster without a key whoever can connect to it.
     */
    public Builder refuseInspection() {
        this.inspectable = false;
        return this;
    }

    /**
     * Records everything that this node receives, up to 64 MiB, so that {@code grapevine replay} can repeat the run
     * exactly.
     */
    public Builder record(Path directory) {
        this.recording = RecorderSettings.in(directory);
        return this;
    }

    /**
     * Records up to {@code maxBytes}, at least 1 MiB. Beyond that the oldest part is deleted, and an exact replay is no
     * longer possible.
     */
    public Builder record(Path directory, long maxBytes) {
        this.recording = RecorderSettings.in(directory).withRingBytes(maxBytes);
        return this;
    }

    /**
     * Binds the sockets and starts the node.
     *
     * @throws UncheckedIOException if the address cannot be bound or the directory is not usable; the message explains
     *     which
     * @throws IllegalArgumentException if settings contradict each other or exceed a limit
     */
    public Grapevine start() {
        return in(place -> run(place, node -> {}));
    }

    /**
     * Starts the node like {@link #start()}.
     *
     * @param first called with the node before any listener receives an event, so that the listeners it adds miss
     *     nothing
     */
    public Grapevine start(Consumer<? super Grapevine> first) {
        Subscription all = listeners.add(event -> {}); // without any listener, events would be dropped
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

    /** Restores the stored state as the first inputs, before other nodes or the application can reach the node. */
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

    /** The name under which others reach this node, if it is advertised by one. */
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
