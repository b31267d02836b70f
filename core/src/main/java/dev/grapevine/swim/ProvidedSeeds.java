package dev.grapevine.swim;

import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The seeds that seed providers currently list. Unlike configured seeds they come and go, and there may be thousands.
 * So they share one timer, and each round contacts a random few of those that have no known live member. That also
 * merges clusters that formed separately.
 */
final class ProvidedSeeds {
    // Up to this size every member contacts a new seed at once. A guess at how many joins a starting node takes in
    // stride.
    private static final int MAX_SIMULTANEOUS_CONTACTS = 16;

    private final MembershipContext context;
    private final Map<SeedName, List<Address>> seeds = new LinkedHashMap<>(); // a name has none until it resolves
    private final Set<Address> listed = new HashSet<>(); // these three are never iterated in order
    private final Set<Address> ownAddresses = new HashSet<>();
    private final Set<Address> responded = new HashSet<>(); // only with a partial view
    private List<SeedName> ready = List.of();
    private List<SeedName> running = List.of();
    private BiConsumer<Set<Address>, Boolean> listingListener = (addresses, coversAll) -> {};
    private boolean isCurrent;
    private boolean wasListed;
    private boolean isDropped; // this node, as after a force deletion

    private boolean hasUnjoinedReadySeed; // as of the last list or retry, while seeds were awaited
    private boolean isInUse;
    private boolean isComplete; // every provider has answered
    private boolean wasAccountedFor; // at some time, every seed was a live member or this node
    private long awaitUntilNanos = Long.MIN_VALUE;
    private int attempts;

    ProvidedSeeds(MembershipContext context) {
        this.context = context;
    }

    /** Passes on the addresses of each complete listing that includes this node, and whether it should have all members. */
    void onListing(BiConsumer<Set<Address>, Boolean> listener) {
        listingListener = listener;
    }

    /** Replaces the list. Changes nothing if a seed is malformed. */
    void set(MemberCommand.ProvideSeeds command, Function<List<String>, List<SeedName>> parser, boolean hasJoined) {
        List<SeedName> names = parser.apply(command.seeds());
        ready = parser.apply(command.ready());
        running = parser.apply(command.running());
        isCurrent = command.isCurrent();
        boolean complete = command.isComplete();
        noteIfAccountedFor();
        if (!isInUse || complete && !isComplete && !hasJoined)
            awaitUntilNanos = context.nowNanos + Math.clamp(command.coldStartTimeoutNanos(), 0, Long.MAX_VALUE / 4);
        isInUse = true;
        isComplete = complete;
        seeds.keySet().retainAll(new HashSet<>(names));
        boolean hasNewSeed = false;
        for (SeedName name : names)
            if (seeds.putIfAbsent(name, name.literal()) == null) hasNewSeed |= isUnjoined(name.literal());
        index();
        publishListing(command.coversAll() && isCurrent && running.stream().noneMatch(SeedName::needsResolving));
        // A newcomer finds a large cluster by itself, and must not be contacted by all its members.
        boolean isUrgent =
                hasNewSeed && context.table.live() <= (context.settings.partialView() ? 1 : MAX_SIMULTANEOUS_CONTACTS);
        if (isUrgent) attempts = 0;
        if (isUrgent || !context.timers.isSet(new Timer.ProvidedSeedsDue()))
            context.timers.set(new Timer.ProvidedSeedsDue(), context.nowNanos);
    }

    private void index() {
        listed.clear();
        seeds.values().forEach(listed::addAll);
        ownAddresses.retainAll(listed);
        responded.retainAll(listed);
        checkReadySeeds();
    }

    private void publishListing(boolean coversAll) {
        Set<Address> runningAt = new HashSet<>();
        for (SeedName name : running) runningAt.addAll(addresses(name));
        boolean isListed = runningAt.stream().anyMatch(this::isOwn);
        wasListed |= isListed;
        isDropped = wasListed && !isListed;
        context.health.onListing(coversAll && isListed && runningAt.stream().allMatch(this::isOwn));
        if (isListed) listingListener.accept(runningAt, coversAll);
    }

    private List<Address> addresses(SeedName name) {
        return seeds.getOrDefault(name, List.of());
    }

    private boolean isOwn(Address address) {
        return context.self.member.hasAddress(address) || ownAddresses.contains(address);
    }

    // Once a node has assumed a cold start, it does not take that back.
    private void checkReadySeeds() {
        hasUnjoinedReadySeed = isStarting(context.nowNanos) && listsUnreachableReadyPeer();
    }

    private boolean isStarting(long nowNanos) {
        return (nowNanos < awaitUntilNanos || hasUnjoinedReadySeed) && isSilent();
    }

    /** Returns whether a peer that serves traffic is no live member. It may have been one, and have been reaped. */
    boolean listsUnreachableReadyPeer() {
        return ready.stream().anyMatch(name -> isUnjoined(addresses(name)));
    }

    /** Waits at least until this time, if it still waits for the seed at this address. Returns whether it does. */
    boolean keepAwaiting(Address address, long untilNanos) {
        if (!listed.contains(address) || isJoined(address) || !isStarting(context.nowNanos)) return false;
        awaitUntilNanos = Math.max(awaitUntilNanos, untilNanos);
        return true;
    }

    /** Returns the listed addresses that no live member has; null while a provider fails or has dropped this node. */
    @Nullable
    List<Address> unreachable() {
        return isInUse && !isCurrent || isDropped
                ? null
                : listed.stream().filter(address -> !isJoined(address)).sorted().toList();
    }

    /** Returns whether a listed peer is no live member. Where the providers tell which are ready, the others may be starting. */
    boolean listsUnreachablePeer() {
        return (ready.isEmpty() ? seeds.keySet() : ready).stream().anyMatch(name -> isUnjoined(addresses(name)));
    }

    // Whoever is listed later is a newcomer, for which a running node must not wait.
    private void noteIfAccountedFor() {
        wasAccountedFor |= isInUse && !isSilent();
    }

    boolean lists(SeedName name) {
        return seeds.containsKey(name);
    }

    boolean isInUse() {
        return isInUse;
    }

    /** Returns whether the list may hide a cluster. An empty one does: it does not even know of this node. */
    boolean isSilent() {
        if (!isInUse || wasAccountedFor) return false;
        return !isComplete || seeds.isEmpty() || seeds.values().stream().anyMatch(this::isUnjoined);
    }

    /** A provider that has never answered is no evidence of a cold start, so a lone node waits for it indefinitely. */
    boolean isAwaited(long nowNanos, boolean hasJoined) {
        return isStarting(nowNanos) || hasLostSeed(nowNanos) || !isComplete && !hasJoined && isSilent();
    }

    /** A seed that has answered the join and then failed may never have said that it has data. It is awaited like a silent one. */
    private boolean hasLostSeed(long nowNanos) {
        return nowNanos < awaitUntilNanos && context.table.failed() > 0 && listsUnreachablePeer();
    }

    void onPause(long pauseNanos) {
        if (context.nowNanos - pauseNanos < awaitUntilNanos) awaitUntilNanos += pauseNanos;
    }

    void reachedSelf(Address from) {
        for (Address address : listed) if (SeedList.mayBeSourceOf(from, address)) ownAddresses.add(address);
    }

    void onPacketFrom(Address address) {
        if (listed.contains(address)) responded.add(address);
    }

    void retryAll() {
        if (!isInUse) return;
        responded.clear();
        context.timers.set(
                new Timer.ProvidedSeedsDue(), context.nowNanos + context.jittered(context.settings.seedRetryNanos()));
    }

    void onRetryDue() {
        noteIfAccountedFor();
        checkReadySeeds();
        List<SeedName> unjoined = new ArrayList<>();
        List<SeedName> joinedNames = new ArrayList<>(); // they may have further addresses by now
        seeds.forEach((name, addresses) -> {
            if (isUnjoined(addresses)) unjoined.add(name);
            else if (name.needsResolving() || context.lacksTable()) joinedNames.add(name);
        });
        List<SeedName> chosen = sample(unjoined, maxContacts());
        chosen.addAll(sample(joinedNames, maxContacts() - chosen.size()));
        for (SeedName name : chosen) {
            if (name.needsResolving()) context.effects.add(new Membership.Effect.Resolve(name.host(), name.port()));
            else contact(name.literal());
        }

        context.timers.set(
                new Timer.ProvidedSeedsDue(),
                context.nowNanos + SeedList.retryDelayNanos(context, attempts++, isStarting(context.nowNanos)));
    }

    void onResolved(SeedName name, List<Address> sorted) {
        if (!seeds.containsKey(name)) return;
        noteIfAccountedFor();
        if (!sorted.equals(seeds.put(name, sorted))) {
            index();
            publishListing(false);
        }
        contact(sorted);
    }

    private void contact(List<Address> addresses) {
        List<Address> unjoined = new ArrayList<>(addresses);
        unjoined.removeIf(context.lacksTable() ? this::isOwn : this::isJoined);
        for (Address address : sample(unjoined, maxContacts()))
            context.contactSeed(address, 0, attempts >= SeedList.FAST_ATTEMPTS);
    }

    // With a partial view most members are unknown, and each join displaces a neighbor.
    private int maxContacts() {
        return context.settings.partialView() && context.table.live() > 1 ? 1 : SeedList.MAX_CONTACTS;
    }

    /** Removes and returns up to {@code limit} random elements. */
    private <T> List<T> sample(List<T> from, int limit) {
        List<T> chosen = new ArrayList<>();
        while (chosen.size() < limit && !from.isEmpty()) chosen.add(from.remove(context.random.nextInt(from.size())));
        return chosen;
    }

    private boolean isUnjoined(List<Address> addresses) {
        return addresses.isEmpty() || !addresses.stream().allMatch(this::isJoined);
    }

    private boolean isJoined(Address address) {
        return isOwn(address) || responded.contains(address) || context.table.addresses.isLive(address);
    }
}
