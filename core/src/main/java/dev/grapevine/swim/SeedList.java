package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.internal.Backoff;
import dev.grapevine.protocol.MemberHashes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Joins the cluster through the configured seeds, retrying indefinitely with backoff.
 *
 * <p>A host name stands for all its addresses, which may change, so it is resolved repeatedly. A join goes to every
 * address until this node has been admitted, and then to those that have no known live member. So two clusters that
 * formed separately behind one name merge, even if the name also resolves to this node.
 */
final class SeedList {
    private static final class Seed {
        /** Configured seeds are retried indefinitely; persisted peers only while this node is alone. */
        final boolean configured;

        final SeedName name;
        List<Address> addresses;
        int receiver; // the name tag of a known peer, whose address may be another's by now; otherwise 0
        int attempts;
        boolean wasReached;

        @Nullable
        Address responder; // set only with a partial view

        Seed(boolean configured, SeedName name) {
            this.configured = configured;
            this.name = name;
            addresses = name.literal();
        }

        /** A name that has lost the address which responded may stand for a new process, which knows nobody. */
        boolean hasResponded() {
            return responder != null && addresses.contains(responder);
        }

        boolean hasHostAndPortOf(SeedName other) {
            return name.host().equals(other.host()) && name.port() == other.port();
        }
    }

    // Choices between idle traffic and the time to find a seed: on a LAN, 64 s, 8 s and 2 s.
    private static final int MAX_BACKOFF_FACTOR = 64;
    private static final int MAX_BACKOFF_FACTOR_ALONE = 8;
    private static final int MAX_BACKOFF_FACTOR_STARTING = 2;
    // A seed that has rejected this node counts as running for ten more attempts.
    private static final int MISMATCH_RETRIES = 10 * MAX_BACKOFF_FACTOR_STARTING;
    private static final int MAX_CONTACTED_PEERS = 256; // a restarted cluster must not send a join from each to each
    static final int FAST_ATTEMPTS = 4; // the first attempts use a quarter of the retry interval
    static final int MAX_CONTACTS = 8; // per name and attempt: all pods of a large service may start at once

    final ProvidedSeeds provided;
    private final MembershipContext context;
    private final int defaultPort; // this node's own port
    private final List<Seed> seeds = new ArrayList<>();
    private final Set<KnownPeer> knownPeers = new LinkedHashSet<>(); // including those that are configured seeds
    // By name, since after a restart the same addresses may belong to other members, or to this one.
    private final Set<String> knownNames = new LinkedHashSet<>();
    private final Set<Address> ownAddresses = new HashSet<>(); // seed addresses that turned out to be this node

    private volatile List<SeedName> unresolved = List.of(); // copied on write
    private String mismatch = "";
    private long mismatchUntilNanos = Long.MIN_VALUE;
    private int mostMembers; // that this node has known at once
    private boolean expectsSeeds; // announced, but not added yet
    private long coldStartTimeoutNanos = MemberCommand.ExpectSeeds.DEFAULT_TIMEOUT_NANOS;
    private long awaitUntilNanos = Long.MIN_VALUE; // from then on, silent seeds count as down

    SeedList(MembershipContext context) {
        this.context = context;
        provided = new ProvidedSeeds(context);
        defaultPort = context.self.member.address().port();
    }

    // ---- partial views only ----

    /** Records a packet from this address. A node with a partial view stops contacting that seed. */
    void onPacketFrom(Address address) {
        for (Seed seed : seeds) if (seed.addresses.contains(address)) seed.responder = address;
        provided.onPacketFrom(address);
    }

    /** Retries all seeds after this node has lost all its neighbors. */
    void retryAll() {
        provided.retryAll();
        for (int i = 0; i < seeds.size(); i++) {
            seeds.get(i).responder = null;
            context.timers.set(
                    new Timer.SeedDue(i), context.nowNanos + context.jittered(context.settings.seedRetryNanos()));
        }
    }

    // ---- all views ----

    /** Returns whether this node has never reached another member while some seed may still be one. */
    boolean isJoining() {
        return !hasJoined() && (hasSilentSeed() || provided.isSilent());
    }

    private boolean hasJoined() {
        mostMembers = Math.max(mostMembers, members());
        return mostMembers > 1;
    }

    /** Returns whether this node has never known more than half as many members as its seeds or its earlier peers suggest. */
    boolean hasStartedInMinority() {
        Stream<Address> configured =
                seeds.stream().filter(seed -> seed.configured).flatMap(seed -> seed.addresses.stream());
        return isJoining()
                || lacksMajorityOf(countOthers(configured))
                || !awaitedPeers().isEmpty();
    }

    /**
     * Returns the earlier peers that this node has not heard of, until it has met a majority. Each member with a new name takes
     * the place of one.
     */
    List<KnownPeer> awaitedPeers() {
        if (!lacksMajorityOf(knownNames.size())) return List.of();
        Set<String> awaited = knownNames.stream()
                .filter(name -> !context.hasHeardOf(name))
                .limit(Math.max(1, knownNames.size() + 1 - members()))
                .collect(Collectors.toSet());
        return knownPeers.stream().filter(peer -> awaited.contains(peer.name())).toList();
    }

    /** Returns whether this is the name of an earlier peer that this node has not heard of. */
    boolean isMissing(String name) {
        return knownNames.contains(name) && !context.hasHeardOf(name);
    }

    private boolean lacksMajorityOf(long peers) {
        mostMembers = Math.max(mostMembers, members());
        return 2 * mostMembers <= 1 + peers;
    }

    /** Counts no member that has left, since it may be back under another name. */
    private int members() {
        return context.table.live() + context.table.failed();
    }

    /** Counts one address family, since a name may list each host in both. */
    private long countOthers(Stream<Address> addresses) {
        Address self = context.self.member.address();
        return addresses
                .filter(address ->
                        address.v6() == self.v6() && !address.equals(self) && !ownAddresses.contains(address))
                .distinct()
                .count();
    }

    /** Returns whether some seed has not responded yet, and has not been silent for the cold start timeout. */
    boolean isAwaitingSeeds(long nowNanos) {
        return (expectsSeeds || nowNanos < awaitUntilNanos) && hasSilentSeed()
                || provided.isAwaited(nowNanos, hasJoined());
    }

    void expectSeeds(long coldStartTimeoutNanos) {
        expectsSeeds = true;
        this.coldStartTimeoutNanos = Math.clamp(coldStartTimeoutNanos, 0, Long.MAX_VALUE / 4);
    }

    /** Extends the cold start timeout, because a paused node has not been asking. */
    void onPause(long pauseNanos) {
        if (context.nowNanos - pauseNanos < awaitUntilNanos) awaitUntilNanos += pauseNanos;
        provided.onPause(pauseNanos);
    }

    boolean hasSilentSeed() {
        if (expectsSeeds) return true;
        for (Seed seed : seeds) if (seed.configured && isSilent(seed)) return true;
        return false;
    }

    private boolean isSilent(Seed seed) {
        return seed.addresses.isEmpty() || !ownAddresses.containsAll(unjoinedAddresses(seed));
    }

    /** Records that this node received its own join from one of its own addresses. */
    void reachedSelf(Address from) {
        for (Seed seed : seeds)
            for (Address address : seed.addresses) if (mayBeSourceOf(from, address)) ownAddresses.add(address);
        provided.reachedSelf(from);
    }

    // A packet to any loopback address may come from 127.0.0.1.
    static boolean mayBeSourceOf(Address from, Address own) {
        return own.equals(from) || own.isLoopback() && from.isLoopback() && own.port() == from.port();
    }

    boolean isEmpty() {
        return seeds.isEmpty() && !provided.isInUse();
    }

    /** Adds seeds, each {@code host:port}, a host or a literal address. Adds none of them if one is malformed. */
    void join(List<String> names) {
        List<SeedName> parsed = parse(names);
        long before = configuredCount();
        for (SeedName name : parsed) add(new Seed(true, name), 0);
        if (expectsSeeds || configuredCount() > before) awaitUntilNanos = context.nowNanos + coldStartTimeoutNanos;
        expectsSeeds = false;
    }

    private long configuredCount() {
        return seeds.stream().filter(seed -> seed.configured).count();
    }

    private List<SeedName> parse(List<String> names) {
        return names.stream().map(name -> SeedName.parse(name, defaultPort)).toList();
    }

    /** Replaces the seeds from providers. Changes nothing if one is malformed. */
    void provide(MemberCommand.ProvideSeeds command) {
        provided.set(command, this::parse, hasJoined());
        unresolved = unresolved.stream().filter(this::isSeed).toList();
    }

    /** Handles a process with another key, certificate or cluster name. If it is a seed, this is no cold start. */
    void onMismatch(Address peer) {
        long untilNanos = context.nowNanos + MISMATCH_RETRIES * context.settings.seedRetryNanos();
        boolean isConfigured = context.nowNanos < awaitUntilNanos
                && !context.table.addresses.isLive(peer)
                && seeds.stream().anyMatch(seed -> seed.configured && seed.addresses.contains(peer));
        if (isConfigured) awaitUntilNanos = Math.max(awaitUntilNanos, untilNanos);
        if (!provided.keepAwaiting(peer, untilNanos) && !isConfigured) return;
        mismatchUntilNanos = untilNanos;
        mismatch = "the seed " + peer
                + " runs with another key, certificate, cluster name or version: correct that, or stop it";
    }

    /** Returns why this node will not assume a cold start however long it waits; empty if it will. */
    String coldStartWaitReason(long nowNanos) {
        if (nowNanos < mismatchUntilNanos && isAwaitingSeeds(nowNanos)) return mismatch;
        return provided.listsUnreachableReadyPeer()
                ? "the seed provider lists ready peers that do not answer: check the network and the port, and that it lists only members"
                : "";
    }

    /** Adds members that this node knew earlier. They, or a sample of many, are tried until it is in a cluster. */
    void addKnownPeers(List<KnownPeer> peers, long delayNanos) {
        knownPeers.addAll(peers);
        for (KnownPeer peer : peers) if (!peer.name().equals(context.selfName())) knownNames.add(peer.name());
        List<KnownPeer> contacted = new ArrayList<>(peers);
        if (contacted.size() > MAX_CONTACTED_PEERS) Collections.shuffle(contacted, context.random);
        for (KnownPeer peer : contacted.subList(0, Math.min(contacted.size(), MAX_CONTACTED_PEERS))) {
            Address address = peer.address();
            Seed seed = new Seed(false, new SeedName(address.host(), address.port(), List.of(address)));
            if (!peer.name().isEmpty()) seed.receiver = MemberHashes.nameTag(peer.name());
            add(seed, delayNanos);
        }
    }

    void forgetKnownPeer(String name) {
        knownPeers.removeIf(peer -> peer.name().equals(name));
        knownNames.remove(name);
        for (Seed seed : seeds)
            if (!seed.configured && seed.receiver == MemberHashes.nameTag(name)) seed.addresses = List.of();
    }

    private void add(Seed added, long delayNanos) {
        int index = 0;
        while (index < seeds.size() && !seeds.get(index).hasHostAndPortOf(added.name)) index++;
        if (index == seeds.size()) seeds.add(added);
        else if (!seeds.get(index).configured) seeds.set(index, added);
        else if (context.timers.isSet(new Timer.SeedDue(index))) return;
        context.timers.set(new Timer.SeedDue(index), context.nowNanos + delayNanos);
    }

    void onRetryDue(int index) {
        Seed seed = seeds.get(index);
        if (seed.hasResponded() && !seed.name.needsResolving()) return;
        if (!seed.configured && seed.attempts >= FAST_ATTEMPTS && context.table.live() > 1) return;
        // A name is resolved before each contact: its old addresses may belong to another application by now.
        if (seed.name.needsResolving())
            context.effects.add(new Membership.Effect.Resolve(seed.name.host(), seed.name.port()));
        else contact(seed);
        boolean isAwaited = context.nowNanos < awaitUntilNanos && seed.configured && !seed.wasReached;
        if (isAwaited) seed.wasReached = !isSilent(seed);
        context.timers.set(
                new Timer.SeedDue(index),
                context.nowNanos + retryDelayNanos(context, seed.attempts++, isAwaited && !seed.wasReached));
    }

    /** Returns the delay after an attempt, counted from 0. */
    static long retryDelayNanos(MembershipContext context, int attempt, boolean isAwaited) {
        // Once in a cluster, a missing seed may be in another partition, so back off further than when alone. The first
        // retries are fast, because a packet may be lost, and a busy seed replies through other members.
        int maxFactor = context.table.live() > 1 ? MAX_BACKOFF_FACTOR : MAX_BACKOFF_FACTOR_ALONE;
        // Silence is evidence of a cold start only if this node kept asking.
        if (isAwaited) maxFactor = MAX_BACKOFF_FACTOR_STARTING;
        int retries = attempt - FAST_ATTEMPTS;
        long retryNanos = context.settings.seedRetryNanos();
        return context.jittered(
                retries < 0
                        ? context.health.backOff(retryNanos / 4)
                        : Backoff.delay(retryNanos, retries, maxFactor * retryNanos));
    }

    /** Returns the host names whose latest lookup found no address, sorted. Thread-safe. */
    List<String> unresolvedHosts() {
        return unresolved.stream().map(SeedName::host).distinct().sorted().toList();
    }

    private boolean isSeed(SeedName name) {
        return provided.lists(name) || seeds.stream().anyMatch(seed -> seed.hasHostAndPortOf(name));
    }

    private void noteLookup(SeedName name, boolean hasFailed) {
        if (hasFailed == unresolved.contains(name) || !isSeed(name)) return;
        List<SeedName> next = new ArrayList<>(unresolved);
        if (hasFailed) next.add(name);
        else next.remove(name);
        unresolved = next;
    }

    void onResolved(String host, int port, List<Address> addresses) {
        SeedName name = new SeedName(host, port, List.of());
        noteLookup(name, addresses.isEmpty());
        if (addresses.isEmpty()) return; // the name of a dead pod; its last address may have been reused
        List<Address> sorted = new ArrayList<>(addresses); // DNS servers rotate their records
        sorted.sort(null);
        provided.onResolved(name, sorted);
        for (Seed seed : seeds) {
            if (!seed.name.equals(name)) continue;
            seed.addresses = sorted;
            if (!seed.hasResponded()) contact(seed);
        }
    }

    private void contact(Seed seed) {
        List<Address> unjoined = context.lacksTable() ? addressesOfOthers(seed) : unjoinedAddresses(seed);
        for (int contacted = 0; contacted < MAX_CONTACTS && !unjoined.isEmpty(); contacted++) {
            int index = unjoined.size() <= MAX_CONTACTS - contacted ? 0 : context.random.nextInt(unjoined.size());
            Address address = unjoined.remove(index);
            context.contactSeed(address, seed.receiver, seed.attempts >= FAST_ATTEMPTS);
        }
    }

    private List<Address> addressesOfOthers(Seed seed) {
        return seed.addresses.stream()
                .filter(address -> !context.self.member.hasAddress(address))
                .distinct()
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /** Returns the seed's addresses that have no known live member. */
    private List<Address> unjoinedAddresses(Seed seed) {
        List<Address> unjoined = new ArrayList<>();
        for (Address address : seed.addresses)
            if (!unjoined.contains(address) && !context.table.addresses.isLive(address)) unjoined.add(address);
        return unjoined;
    }
}
