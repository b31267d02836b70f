package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.internal.Timers;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * HyParView (Leitão, Pereira, Rodrigues, DSN 2007): maintains partial views, so that a node needs no table of all
 * members. The small, symmetric active view holds the node's neighbors. The larger passive view holds replacements for
 * failed neighbors and is refreshed by shuffles.
 *
 * <p>The paper relies on TCP to detect failed neighbors. Here the driver reports each unreachable peer as {@link
 * Input.Unreachable}, and a request timeout has the same effect. Joins and accepted walks get a reply, so that both
 * ends know about a link.
 */
public final class HyParView {
    /**
     * The parameters of HyParView.
     *
     * @param activeSize maximum size of the active view, {@code 1..64}; the paper uses fanout + 1 = 5
     * @param passiveSize maximum size of the passive view, {@code 1..1024}; the paper uses 30
     * @param activeWalk active random walk length (ARWL), {@code 1..32}; the paper uses 6
     * @param passiveWalk TTL at which a joiner is added to a passive view (PRWL), {@code 0..activeWalk}; the paper uses
     *     3
     * @param shuffleActive active peers sent in a shuffle, {@code >= 0}; the paper uses 3
     * @param shufflePassive passive peers sent in a shuffle, {@code >= 0}; the paper uses 4
     * @param shuffleNanos shuffle interval, {@code > 0}
     * @param replyNanos timeout of a neighbor request, {@code > 0}
     */
    public record Settings(
            int activeSize,
            int passiveSize,
            int activeWalk,
            int passiveWalk,
            int shuffleActive,
            int shufflePassive,
            long shuffleNanos,
            long replyNanos) {
        /** Returns the paper's sizes for ten thousand nodes. */
        public static Settings of(long shuffleNanos, long replyNanos) {
            return new Settings(5, 30, 6, 3, 3, 4, shuffleNanos, replyNanos);
        }
    }

    /** Maximum number of peers in a shuffle; a message with more is malformed. */
    public static final int MAX_SHUFFLED = 64;

    /** The messages between nodes. */
    public sealed interface Message {
        /** The sender joins the overlay. */
        record Join() implements Message {}

        /**
         * Announces {@code joiner}. The receiver forwards this, or becomes its neighbor at the end of the random walk.
         */
        record ForwardJoin(Address joiner, int ttl) implements Message {}

        /**
         * A request to become neighbors.
         *
         * @param urgent high priority: the sender has no other neighbor or is linking to a joiner, so the receiver must
         *     accept
         */
        record Neighbor(boolean urgent) implements Message {}

        /** The reply to {@link Join} and {@link Neighbor}. */
        record NeighborReply(boolean accepted) implements Message {}

        /** The sender is alive but no longer a neighbor. */
        record Disconnect() implements Message {}

        /** Peers that {@code origin} knows, to be exchanged with the node at the end of the walk. */
        record Shuffle(Address origin, List<Address> peers, int ttl) implements Message {}

        /** The same number of peers in return. */
        record ShuffleReply(List<Address> peers) implements Message {}
    }

    /** The inputs of this machine. */
    public sealed interface Input {
        /** Join the overlay through that peer. */
        record JoinBy(Address contact) implements Input {}

        /** Peers from elsewhere (seeds, a member table) for the passive view. */
        record Candidates(List<Address> peers) implements Input {}

        record Received(Address from, Message message) implements Input {}

        /** The driver could not reach that peer or knows that it failed. */
        record Unreachable(Address peer) implements Input {}

        record Tick() implements Input {}
    }

    /** An action for the driver. */
    public sealed interface Effect {
        record Send(Address to, Message message) implements Effect {}

        /** A link to that peer is up. */
        record NeighborUp(Address peer) implements Effect {}

        /** The link is gone. */
        record NeighborDown(Address peer) implements Effect {}

        /** Both views are empty: this node needs {@link Input.JoinBy} or {@link Input.Candidates}. */
        record Isolated() implements Effect {}
    }

    private sealed interface Timer {
        record NextShuffle() implements Timer {}

        /** This node has had no neighbor, and nobody left to ask. */
        record AskAgain() implements Timer {}

        record ReplyDue(Address peer) implements Timer {}
    }

    private final Settings settings;
    private final RandomGenerator random;
    private final List<Address> active = new ArrayList<>();
    private final List<Address> passive = new ArrayList<>();
    private final Timers<Timer> timers = new Timers<>();
    private final Set<Address> requested = new LinkedHashSet<>(); // requests that await a reply
    private final Set<Address> rejectedBy = new LinkedHashSet<>(); // peers not to ask again before the next shuffle
    private final Set<Address> contacts = new LinkedHashSet<>(); // see forgetContacts
    private Address self;
    private List<Address> lastShuffled = List.of();
    private long joinsSinceNanos;
    private int joins; // received since then

    public HyParView(Address self, Settings settings, RandomGenerator random) {
        this.self = self;
        this.settings = settings;
        this.random = random;
        timers.set(new Timer.NextShuffle(), random.nextLong(settings.shuffleNanos()));
    }

    /** Sets this node's address, which shuffles spread and to which their replies go. */
    void setSelf(Address address) {
        self = address;
        passive.remove(address);
    }

    /** Returns the current neighbors, at most {@code activeSize}. */
    public List<Address> active() {
        return List.copyOf(active);
    }

    /** Returns the passive view: at most {@code passiveSize} replacements for neighbors. */
    public List<Address> passive() {
        return List.copyOf(passive);
    }

    /** Returns when the next {@link Input.Tick} is due. */
    public long nextDeadlineNanos() {
        return timers.nextDeadlineNanos();
    }

    /** Applies one input; appends what the driver must do, in order, to {@code effects}. */
    public void handle(Input input, long nowNanos, List<Effect> effects) {
        switch (input) {
            case Input.JoinBy(Address contact) -> {
                if (!contact.equals(self) && !active.contains(contact)) {
                    effects.add(new Effect.Send(contact, new Message.Join()));
                    expectReply(contact, nowNanos);
                    contacts.add(contact);
                }
            }
            case Input.Candidates(List<Address> peers) -> {
                for (Address peer : peers) addPassive(peer, List.of());
                fillActiveView(nowNanos, effects);
            }
            case Input.Received(Address from, Message message) -> {
                if (!from.equals(self)) receive(from, message, nowNanos, effects);
            }
            case Input.Unreachable(Address peer) -> onUnreachable(peer, nowNanos, effects);
            case Input.Tick() -> {
                for (Timer due; (due = timers.pollDue(nowNanos)) != null; ) {
                    switch (due) {
                        case Timer.NextShuffle() -> shuffle(nowNanos, effects);
                        case Timer.AskAgain() -> {
                            rejectedBy.clear();
                            fillActiveView(nowNanos, effects);
                        }
                        case Timer.ReplyDue(Address peer) -> onUnreachable(peer, nowNanos, effects);
                    }
                }
            }
        }
    }

    private void receive(Address from, Message message, long nowNanos, List<Effect> effects) {
        switch (message) {
            case Message.Join() -> onJoin(from, nowNanos, effects);
            case Message.ForwardJoin(Address joiner, int ttl) -> onForwardJoin(from, joiner, ttl, nowNanos, effects);
            case Message.Neighbor(boolean urgent) -> onNeighbor(from, urgent, effects);
            case Message.NeighborReply(boolean accepted) -> onReply(from, accepted, nowNanos, effects);
            case Message.Disconnect() -> {
                if (removeActive(from, effects)) {
                    addPassive(from, List.of());
                    rejectedBy.add(from); // it just dropped this link to make room; do not ask at once
                    fillActiveView(nowNanos, effects);
                }
            }
            case Message.Shuffle(Address origin, List<Address> peers, int ttl) ->
                onShuffle(from, origin, peers, ttl, effects);
            case Message.ShuffleReply(List<Address> peers) -> integrate(peers, lastShuffled);
        }
    }

    // ---- joining

    private void onJoin(Address joiner, long nowNanos, List<Effect> effects) {
        if (nowNanos - joinsSinceNanos >= settings.replyNanos()) {
            joinsSinceNanos = nowNanos;
            joins = 0;
        }
        // A seed gets every join, so it keeps its neighbors and leaves the joiner to the walks. Not in a mass join: all
        // walks would end at the few nodes that were there before.
        boolean accepted = ++joins > settings.passiveSize() || hasRoomFor(joiner);
        if (accepted) addActive(joiner, effects);
        effects.add(new Effect.Send(joiner, new Message.NeighborReply(accepted)));
        for (Address peer : active)
            if (!peer.equals(joiner))
                effects.add(new Effect.Send(peer, new Message.ForwardJoin(joiner, settings.activeWalk())));
        fillActiveView(nowNanos, effects);
    }

    private void onForwardJoin(Address from, Address joiner, int ttl, long nowNanos, List<Effect> effects) {
        if (joiner.equals(self)) return;
        Address next = ttl <= 0 ? null : randomActiveExcept(from, joiner);
        if (next == null) {
            if (!active.contains(joiner)) request(joiner, true, nowNanos, effects);
            return;
        }
        if (ttl == settings.passiveWalk()) addPassive(joiner, List.of());
        int remainingTtl = Math.min(ttl, settings.activeWalk()) - 1; // a peer cannot start a longer walk than we would
        effects.add(new Effect.Send(next, new Message.ForwardJoin(joiner, remainingTtl)));
    }

    private void onNeighbor(Address from, boolean urgent, List<Effect> effects) {
        boolean accepted = urgent || hasRoomFor(from);
        if (accepted) addActive(from, effects);
        else addPassive(from, List.of());
        effects.add(new Effect.Send(from, new Message.NeighborReply(accepted)));
    }

    private boolean hasRoomFor(Address peer) {
        return active.contains(peer) || active.size() < settings.activeSize();
    }

    private void onReply(Address from, boolean accepted, long nowNanos, List<Effect> effects) {
        if (!requested.remove(from)) {
            // A late or unsolicited reply. Disconnect, or the link would be one-sided.
            if (accepted && !active.contains(from)) effects.add(new Effect.Send(from, new Message.Disconnect()));
            return;
        }
        timers.cancel(new Timer.ReplyDue(from));
        if (accepted) addActive(from, effects);
        else {
            addPassive(from, List.of());
            rejectedBy.add(from);
        }
        fillActiveView(nowNanos, effects);
    }

    // ---- neighbors

    private void onUnreachable(Address peer, long nowNanos, List<Effect> effects) {
        requested.remove(peer);
        timers.cancel(new Timer.ReplyDue(peer));
        passive.remove(peer);
        removeActive(peer, effects);
        fillActiveView(nowNanos, effects);
        if (active.isEmpty() && passive.isEmpty() && requested.isEmpty()) effects.add(new Effect.Isolated());
    }

    /** Sends neighbor requests to passive peers until the pending ones would fill the active view. */
    private void fillActiveView(long nowNanos, List<Effect> effects) {
        while (active.size() + requested.size() < settings.activeSize()) {
            Address candidate = randomCandidate();
            if (candidate == null) break;
            request(candidate, active.isEmpty(), nowNanos, effects);
        }
        if (active.isEmpty() && !rejectedBy.isEmpty() && !timers.isSet(new Timer.AskAgain()))
            timers.set(new Timer.AskAgain(), nowNanos + settings.replyNanos());
    }

    private @Nullable Address randomCandidate() {
        List<Address> candidates = new ArrayList<>();
        for (Address peer : passive) if (!requested.contains(peer) && !rejectedBy.contains(peer)) candidates.add(peer);
        return candidates.isEmpty() ? null : pickRandom(candidates);
    }

    private void request(Address peer, boolean urgent, long nowNanos, List<Effect> effects) {
        if (requested.contains(peer)) return;
        effects.add(new Effect.Send(peer, new Message.Neighbor(urgent)));
        expectReply(peer, nowNanos);
    }

    private void expectReply(Address peer, long nowNanos) {
        requested.add(peer);
        timers.set(new Timer.ReplyDue(peer), nowNanos + settings.replyNanos());
    }

    private void addActive(Address peer, List<Effect> effects) {
        if (active.contains(peer)) return;
        if (active.size() >= settings.activeSize()) {
            Address evicted = pickRandom(active);
            removeActive(evicted, effects);
            addPassive(evicted, List.of());
            effects.add(new Effect.Send(evicted, new Message.Disconnect()));
        }
        passive.remove(peer);
        active.add(peer);
        timers.cancel(new Timer.AskAgain());
        effects.add(new Effect.NeighborUp(peer));
    }

    private boolean removeActive(Address peer, List<Effect> effects) {
        if (!active.remove(peer)) return false;
        effects.add(new Effect.NeighborDown(peer));
        return true;
    }

    private void addPassive(Address peer, List<Address> evictFirst) {
        if (peer.equals(self) || active.contains(peer) || passive.contains(peer)) return;
        if (passive.size() >= settings.passiveSize()) {
            Optional<Address> sent =
                    evictFirst.stream().filter(passive::contains).findFirst();
            passive.remove(sent.orElseGet(() -> pickRandom(passive)));
        }
        passive.add(peer);
    }

    private @Nullable Address randomActiveExcept(Address first, Address second) {
        List<Address> others = new ArrayList<>(active);
        others.remove(first);
        others.remove(second);
        return others.isEmpty() ? null : pickRandom(others);
    }

    // ---- shuffles

    private void shuffle(long nowNanos, List<Effect> effects) {
        timers.set(new Timer.NextShuffle(), nowNanos + settings.shuffleNanos());
        forgetContacts();
        rejectedBy.clear();
        fillActiveView(nowNanos, effects);
        if (active.isEmpty()) return;
        Address target = pickRandom(active);
        List<Address> shuffled = new ArrayList<>();
        shuffled.add(self);
        List<Address> others = new ArrayList<>(active);
        others.remove(target);
        shuffled.addAll(sample(others, settings.shuffleActive()));
        shuffled.addAll(sample(passiveWithoutContacts(), settings.shufflePassive()));
        lastShuffled = List.copyOf(shuffled);
        effects.add(new Effect.Send(target, new Message.Shuffle(self, lastShuffled, settings.activeWalk())));
    }

    /**
     * Drops the nodes that this one joined through, once it knows enough others. All nodes have the same seeds, which
     * would otherwise be in every passive view, and get O(N) probes and requests. Shuffles spread them like any node.
     */
    private void forgetContacts() {
        if (!active.isEmpty() && passiveWithoutContacts().size() >= settings.activeSize()) passive.removeAll(contacts);
        contacts.removeIf(
                contact -> !passive.contains(contact) && !active.contains(contact) && !requested.contains(contact));
    }

    private List<Address> passiveWithoutContacts() {
        return passive.stream().filter(peer -> !contacts.contains(peer)).toList();
    }

    private void onShuffle(Address from, Address origin, List<Address> peers, int ttl, List<Effect> effects) {
        if (origin.equals(self)) return;
        Address next = ttl <= 1 ? null : randomActiveExcept(from, origin);
        if (next != null) {
            int remainingTtl = Math.min(ttl, settings.activeWalk()) - 1;
            effects.add(new Effect.Send(next, new Message.Shuffle(origin, peers, remainingTtl)));
            return;
        }
        List<Address> returned = sample(passiveWithoutContacts(), peers.size());
        effects.add(new Effect.Send(origin, new Message.ShuffleReply(returned)));
        integrate(peers, returned);
    }

    private void integrate(List<Address> peers, List<Address> sent) {
        for (Address peer : peers) addPassive(peer, sent);
    }

    private Address pickRandom(List<Address> peers) {
        return peers.get(random.nextInt(peers.size()));
    }

    private List<Address> sample(List<Address> from, int count) {
        List<Address> pool = new ArrayList<>(from);
        List<Address> sample = new ArrayList<>();
        while (sample.size() < count && !pool.isEmpty()) {
            int chosen = random.nextInt(pool.size());
            sample.add(pool.get(chosen));
            pool.set(chosen, pool.getLast());
            pool.removeLast();
        }
        return sample;
    }
}
