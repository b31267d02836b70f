package dev.grapevine.node.seeds;

import static dev.grapevine.node.metrics.LocalMeters.sample;

import dev.grapevine.Metric;
import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.SeedProvider;
import dev.grapevine.SeedProvider.Listing;
import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.node.tasks.BlockingCalls;
import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.SyncCommand;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.swim.MemberCommand.ProvideSeeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Joins a node's seeds, runs its seed providers, and gives the machine the union of their answers. Thread-safe. */
public final class SeedDiscovery implements NodeHealth.Check {
    private static final long DEREGISTER_TIMEOUT_SECONDS = 2;

    private final String name;
    private final long coldStartTimeoutNanos;
    private final BlockingCalls blocking;
    private final boolean needsPorts;
    private final NodeMachine machine;
    private final Driver driver;
    private final MemberList members;
    private final Logger log;
    private final List<SeedPoller> pollers;
    private final AtomicBoolean isStarted = new AtomicBoolean();
    private volatile boolean isUnready;
    private List<String> pendingSeeds = List.of(); // not joined yet; guarded by this
    private @Nullable ProvideSeeds submitted; // guarded by this

    /** @param needsPorts whether a seed must name its port, because the node's own is ephemeral */
    public SeedDiscovery(
            List<SeedProvider> providers,
            Duration coldStartTimeout,
            boolean needsPorts,
            BlockingCalls blocking,
            NodeMachine machine,
            Driver driver,
            MemberList members,
            LocalMeters meters,
            Logger log) {
        this.name = members.self();
        this.coldStartTimeoutNanos = TimeUnit.NANOSECONDS.convert(coldStartTimeout);
        this.blocking = blocking;
        this.needsPorts = needsPorts;
        this.machine = machine;
        this.driver = driver;
        this.members = members;
        this.log = log;
        this.pollers = providers.stream()
                .map(provider -> new SeedPoller(provider, name, driver, this, meters, log))
                .toList();
        if (pollers.isEmpty()) return;
        meters.add(samples -> samples.add(sample(Metric.SEEDS_LISTED, listedSeeds())));

        onAnswer(); // from now on the node does not look like one without seeds
    }

    /** Sets the seeds that {@link #start} joins. Until then the node only waits for them. */
    public synchronized void expect(List<String> seeds) {
        pendingSeeds = List.copyOf(seeds);
        if (!seeds.isEmpty()) driver.command(new MemberCommand.ExpectSeeds(coldStartTimeoutNanos));
    }

    /** Called on the event loop. */
    public void onJoinOrFailure() {
        pollers.forEach(SeedPoller::pollSoon);
    }

    /** Joins the seeds, and starts the initial sync and the polling. Idempotent. */
    public void start() {
        synchronized (this) {
            if (!pendingSeeds.isEmpty()) driver.command(new MemberCommand.Join(pendingSeeds));
            pendingSeeds = List.of();
            driver.command(new SyncCommand.Start());
        }
        if (isStarted.getAndSet(true)) return;
        for (SeedPoller poller : pollers) driver.executor().execute(poller::poll);
    }

    public boolean isStarted() {
        return isStarted.get();
    }

    /** Describes what is wrong with the providers and the seeds' names; empty if nothing is. Does not block. */
    public String problems() {
        return Stream.concat(pollers.stream().map(SeedPoller::problem).filter(Objects::nonNull), dnsProblem().stream())
                .collect(Collectors.joining("; "));
    }

    // In a running cluster it is normal that the name of a pod that is gone has no address.
    private Optional<String> dnsProblem() {
        List<String> names = machine.membership().unresolvedSeeds();
        if (names.isEmpty() || liveMembers() > 1) return Optional.empty();
        return Optional.of("DNS has no address for " + names.getFirst()
                + (names.size() > 1 ? " and " + (names.size() - 1) + " more" : "")
                + ": check the seed's name and its DNS record");
    }

    /** Returns the {@link #problems} as an addition to an error message. */
    public String problemsInParentheses() {
        String problems = problems();
        return problems.isEmpty() ? "" : " (" + problems + ")";
    }

    @Override
    public List<Reason> reasons() {
        List<Reason> reasons = new ArrayList<>();
        for (SeedPoller poller : pollers) {
            String failure = poller.failure();
            if (failure != null)
                reasons.add(new Reason(
                        Kind.SEEDS_FAILING,
                        List.of(),
                        failure + ": until it works, new members cannot join and crashed ones keep counting"));
        }
        return reasons;
    }

    /** Tells the providers with which the node registers that it fails its readiness. */
    public void setUnready(boolean isUnready) {
        this.isUnready = isUnready;
    }

    public boolean hasProviders() {
        return !pollers.isEmpty();
    }

    /** Returns those of some members that a provider lists as ready at present. */
    public List<Member> listedAsReady(List<Member> candidates) {
        Set<Address> ready = new HashSet<>();
        for (SeedPoller poller : pollers) {
            Listing listing = poller.listing();
            if (listing == null || !poller.isCurrent()) continue;
            for (String seed : listing.ready()) {
                Address address = Address.parse(seed, driver.address().port());
                if (address != null) ready.add(address);
            }
        }
        return candidates.stream()
                .filter(member -> ready.contains(member.address()))
                .toList();
    }

    /** Stops polling and deregisters the node. Blocks briefly. */
    public void deregister() {
        if (pollers.isEmpty()) return;
        CompletableFuture<Void> done = driver.promise();
        CompletableFuture.allOf(pollers.stream().map(SeedPoller::deregister).toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> done.complete(null));
        boolean wasInterrupted = Thread.interrupted(); // a stale registration is worse than this short wait
        try {
            done.get(DEREGISTER_TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            wasInterrupted = true;
        } catch (ExecutionException | TimeoutException | CancellationException e) {
            log.warn("{}: a seed provider did not deregister the node within {} s", name, DEREGISTER_TIMEOUT_SECONDS);
        } finally {
            if (wasInterrupted) Thread.currentThread().interrupt();
        }
    }

    synchronized void onAnswer() {
        SortedSet<String> union = new TreeSet<>();
        SortedSet<String> ready = new TreeSet<>();
        SortedSet<String> running = new TreeSet<>();
        boolean isComplete = true;
        boolean isCurrent = true;
        boolean coversAll = false;
        for (SeedPoller poller : pollers) {
            isCurrent &= poller.isCurrent();
            Listing listing = poller.listing();
            isComplete &= listing != null;
            if (listing == null) continue;
            union.addAll(listing.seeds());
            ready.addAll(listing.ready());
            coversAll |= listing.coverage() == SeedProvider.Coverage.ALL_MEMBERS;
            if (listing.coverage() != SeedProvider.Coverage.SAMPLE) running.addAll(listing.seeds());
        }
        ProvideSeeds command = new ProvideSeeds(
                List.copyOf(union),
                List.copyOf(ready),
                List.copyOf(running),
                coversAll,
                isComplete,
                isCurrent,
                coldStartTimeoutNanos);
        // That the listing is unchanged is news about the members that have failed since.
        if (coversAll || !command.equals(submitted)) driver.submit(() -> command, result -> {});
        submitted = command;
    }

    SeedProvider.Context context(Duration interval) {
        return driver.read(() -> new SeedProvider.Context(
                machine.settings().cluster(),
                name,
                machine.membership().self().address(),
                interval,
                machine.isInSync() && !isUnready));
    }

    int liveMembers() {
        return members.live();
    }

    boolean needsPorts() {
        return needsPorts;
    }

    /** Runs a task that may block. */
    BlockingCalls.Call spawn(Runnable task) {
        return blocking.spawn("seed-provider", task);
    }

    private synchronized int listedSeeds() {
        return submitted == null ? 0 : submitted.seeds().size();
    }
}
