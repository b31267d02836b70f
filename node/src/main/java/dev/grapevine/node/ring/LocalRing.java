package dev.grapevine.node.ring;

import static dev.grapevine.node.metrics.LocalMeters.sample;

import dev.grapevine.Meters;
import dev.grapevine.Metric;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.Subscription;
import dev.grapevine.ring.Assignment;
import dev.grapevine.ring.Deadline;
import dev.grapevine.ring.GroupView;
import dev.grapevine.ring.OwnerTable;
import dev.grapevine.ring.RingCommand;
import dev.grapevine.ring.RingEvent;
import dev.grapevine.ring.RingMembers;
import dev.grapevine.ring.RingSettings;
import dev.grapevine.ring.Slots;
import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.Arguments;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** An open ring: the machine's last word on it, which any thread reads without a lock. */
public final class LocalRing implements Ring {
    private final String name;
    private final long id;
    private final Driver driver;
    private final RingListeners listeners;
    private final RingOptions options;
    private volatile State state;
    private volatile GroupView group = GroupView.NONE;
    private volatile Runnable onGroupChange = () -> {};

    /** The machine's last word, which holds until the deadline. */
    private record State(RingEvent.Changed ring, Deadline until) {}

    LocalRing(String name, RingOptions options, Driver driver) {
        this.name = name;
        this.options = options;
        this.id = RingMembers.idOf(name);
        this.driver = driver;
        listeners = new RingListeners(name, id, driver);
        state = new State(
                new RingEvent.Changed(name, OwnerTable.EMPTY, Assignment.NONE, 0, false, "", "", false, ""),
                Deadline.PAST);
    }

    public Optional<String> arbiterError() {
        return Optional.of(state.ring.arbiterError()).filter(error -> !error.isEmpty());
    }

    void open(RingSettings settings) {
        driver.post(new RingCommand.Open(name, settings));
    }

    @Override
    public Optional<String> owner(String key) {
        return table().owner(Slots.of(Arguments.ringKey(key), id));
    }

    @Override
    public List<String> owners(String key, int count) {
        if (count < 0) throw new IllegalArgumentException("count must not be negative: " + count);
        return table().owners(Slots.of(Arguments.ringKey(key), id), count);
    }

    @Override
    public OptionalInt size() {
        State now = state;
        int size = now.ring.owners().participants().size();
        return size > 0 && isValid(now) ? OptionalInt.of(size) : OptionalInt.empty();
    }

    private OwnerTable table() {
        State now = state;
        return isValid(now) ? now.ring.owners() : OwnerTable.EMPTY;
    }

    @Override
    public boolean owns(String key) {
        State now = state;
        return now.ring.owned().slots().contains(Slots.of(Arguments.ringKey(key), id)) && isValid(now);
    }

    @Override
    public OptionalLong fencingToken(String key) {
        State now = state;
        long token = now.ring.owned().token(Slots.of(Arguments.ringKey(key), id));
        return token != 0 && isValid(now) ? OptionalLong.of(token) : OptionalLong.empty();
    }

    /** Returns the share of all keys that this node owns now. */
    public double ownedShare() {
        State now = state;
        return isValid(now) ? (double) now.ring.owned().slots().size() / Slots.COUNT : 0;
    }

    private boolean isValid(State now) {
        return !now.until.hasPassed(driver.machineNanos(), driver.epochMillis())
                && !driver.closed().isDone();
    }

    @Override
    public boolean isStable() {
        State now = state;
        return now.ring.stable() && isValid(now);
    }

    @Override
    public Optional<String> unavailableReason() {
        State now = state;
        if (driver.closed().isDone()) return describe("is closed");
        if (!now.ring.unavailableReason().isEmpty()) return describe("is unavailable: " + now.ring.unavailableReason());
        return isValid(now) ? Optional.empty() : describe("is unavailable: it is starting, or this node has stalled");
    }

    @Override
    public Optional<String> configWarning() {
        String warning = state.ring.warning();
        return warning.isEmpty() ? Optional.empty() : describe(warning);
    }

    boolean lacksLease() {
        return !state.ring.unavailableReason().isEmpty();
    }

    boolean isMisconfigured() {
        return state.ring.needsOperator();
    }

    private Optional<String> describe(String predicate) {
        return Optional.of("ring " + name + " " + predicate);
    }

    @Override
    public Subscription onAssigned(Consumer<? super Predicate<String>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listeners.onAssigned(listener);
    }

    @Override
    public Subscription onRevoked(Consumer<? super Predicate<String>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listeners.onRevoked(listener);
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public RingOptions options() {
        return options;
    }

    @Override
    public String toString() {
        int size = table().participants().size();
        return unavailableReason()
                .orElse("ring " + name + " (" + size + (size == 1 ? " member, " : " members, ")
                        + (isExclusive() ? "exclusive" : "not exclusive") + (isStable() ? ")" : ", not stable)"));
    }

    // ---- called on the event loop ----

    void onChanged(RingEvent.Changed changed) {
        state = new State(changed, state.until);
        listeners.onOwned(changed.owned().slots(), changed.revocation());
    }

    void onRenewed(Deadline until) {
        boolean resumes = group.session() != 0 && !isValid(state);
        state = new State(state.ring, until);
        if (resumes) onGroupChange.run();
    }

    void onGroupChanged(GroupView view) {
        group = view;
        onGroupChange.run();
    }

    // ---- for RPC and closing ----

    /** Returns whether this node owns the key, and if so delays its hand-off until {@link RingListeners#endRequest}. */
    public boolean beginRequest(String key) {
        // Registered before the check, so that a revocation either is seen here or sees this request.
        listeners.beginRequest(key);
        if (owns(key)) return true;
        listeners.endRequest(key);
        return false;
    }

    public Supplier<GroupView> watchGroup(Runnable onChange) {
        onGroupChange = onChange;
        return () -> isValid(state) ? group : group.withoutSession(); // in this order, the reverse of the events'
    }

    public RingListeners listeners() {
        return listeners;
    }

    void addMetrics(Set<String> down, List<Meters.Sample> samples) {
        State now = state;
        samples.add(sample(Metric.RING_OWNED, ownedShare(), name));
        samples.add(sample(Metric.RING_REVOCATIONS, now.ring.revocation(), name));
        double total = 0;
        double lost = 0;
        for (OwnerTable.Participant owner : table().participants()) {
            total += owner.weight();
            if (down.contains(owner.name())) lost += owner.weight();
        }
        samples.add(sample(Metric.RING_UNOWNED, total == 0 ? 1 : lost / total, name));
    }
}
