package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.swim.MemberCommand.SetListenAddresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the addresses to advertise for a wildcard bind, an interface name or a host name, and follows their changes. A
 * slow or failing name server delays the start by at most a second: the node begins with its best local address.
 */
public final class AdvertisedAddresses {
    /** Resolves a host name to its addresses with that port; empty if it is unknown. May block. */
    @FunctionalInterface
    interface Resolver {
        List<Address> resolve(String host, int port);
    }

    private static final Duration START_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration RETRY_PERIOD = Duration.ofSeconds(1); // while there is no usable address
    private static final Duration PERIOD = Duration.ofSeconds(30);

    private final Address bound;
    private final @Nullable String name;
    private final int port;
    private final List<String> seeds;
    private final Resolver resolver;
    private final Address initial;
    private final CompletableFuture<@Nullable SetListenAddresses> firstLookup = new CompletableFuture<>();
    private List<Address> resolvedSeeds = List.of(); // one lookup runs at a time
    private volatile @Nullable SetListenAddresses found;

    /**
     * Looks up the addresses.
     *
     * @param advertise an interface or host name with an optional port; null to choose among all local addresses
     * @param seeds valid seeds, whose routes show the address that other members reach
     */
    public static AdvertisedAddresses find(Address bound, @Nullable String advertise, List<String> seeds) {
        AtomicInteger lookups = new AtomicInteger();
        return new AdvertisedAddresses(
                bound, advertise, seeds, (host, port) -> DnsResolver.addresses(host, lookups.getAndIncrement(), port));
    }

    AdvertisedAddresses(Address bound, @Nullable String advertise, List<String> seeds, Resolver resolver) {
        this.bound = bound;
        this.name = advertise == null ? null : host(advertise);
        this.port = advertise == null ? bound.port() : port(advertise);
        this.seeds = List.copyOf(seeds);
        this.resolver = resolver;
        firstLookup.completeAsync(this::lookUp, AdvertisedAddresses::startThread);
        SetListenAddresses first = firstLookup
                .copy()
                .completeOnTimeout(null, START_TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)
                .join();
        if (first == null && name == null) first = chooseLocal(usable(LocalAddress.all()), literalSeeds());
        found = first;
        initial = first == null ? provisional() : first.preferred().getFirst();
    }

    /** Returns the address to start with. */
    public Address initial() {
        return initial;
    }

    /** Returns the advertised interface or host name if it has never had an address; otherwise null. */
    public @Nullable String unresolvedName() {
        return found == null ? name : null;
    }

    /** Reports the addresses now and after each change, until {@code stopped}. A failed lookup is no change. */
    public void watch(CompletableFuture<?> stopped, BooleanSupplier suspended, Consumer<SetListenAddresses> onChange) {
        SetListenAddresses atStart = found;
        if (atStart != null) onChange.accept(atStart);
        Thread watcher = startThread(() -> {
            try {
                report(firstLookup.exceptionally(failure -> null).join(), onChange);
                while (true) {
                    Thread.sleep(found == null ? RETRY_PERIOD : PERIOD);
                    if (stopped.isDone()) return;
                    try {
                        if (!suspended.getAsBoolean()) report(lookUp(), onChange);
                    } catch (RuntimeException e) {
                        RuntimeLog.LOG.debug("failed to refresh the advertised address: {}", e.toString());
                    }
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        stopped.thenRun(watcher::interrupt);
    }

    private void report(@Nullable SetListenAddresses latest, Consumer<SetListenAddresses> onChange) {
        if (latest == null || latest.equals(found)) return;
        onChange.accept(latest);
        found = latest;
    }

    // A platform thread, since a DNS lookup would pin a virtual thread's carrier.
    private static Thread startThread(Runnable task) {
        return SharedThreads.awaited(
                Thread.ofPlatform().daemon().name("grapevine-address-watcher").start(task));
    }

    private Address provisional() {
        if (!bound.isWildcard()) return bound;
        List<LocalAddress> best =
                LocalAddress.preferred(usable(LocalAddress.all()), LocalAddress.sources(literalSeeds()));
        return best.isEmpty() ? Address.loopback(bound.port()) : best.getFirst().withPort(bound.port());
    }

    private @Nullable SetListenAddresses lookUp() {
        List<LocalAddress> all = LocalAddress.all();
        List<LocalAddress> onDevice =
                all.stream().filter(local -> local.device().equals(name)).toList();
        if (name != null && onDevice.isEmpty()) return lookUpHost(name, usable(all));
        List<LocalAddress> candidates = name == null
                ? usable(all)
                : onDevice.stream()
                        .filter(local -> !local.ip().isLinkLocalAddress()
                                && (bound.isWildcard() || local.isIpv4() != bound.v6()))
                        .toList();
        return chooseLocal(candidates, candidates.size() > 1 ? seedAddresses() : List.of());
    }

    // A link-local address is valid on one link only, and for IPv6 needs a scope that other hosts cannot know.
    private static List<LocalAddress> usable(List<LocalAddress> all) {
        return all.stream()
                .filter(local -> !local.ip().isLoopbackAddress() && !local.ip().isLinkLocalAddress())
                .toList();
    }

    private @Nullable SetListenAddresses chooseLocal(List<LocalAddress> candidates, List<Address> seedAddresses) {
        if (candidates.isEmpty()) return null;
        List<InetAddress> towardSeeds = LocalAddress.sources(seedAddresses);
        return new SetListenAddresses(withPort(candidates), withPort(LocalAddress.preferred(candidates, towardSeeds)));
    }

    private List<Address> withPort(List<LocalAddress> addresses) {
        return addresses.stream().map(local -> local.withPort(port)).toList();
    }

    /** Of a name with both families, keeps those that this node serves, with the one that reaches the seeds first. */
    private @Nullable SetListenAddresses lookUpHost(String host, List<LocalAddress> local) {
        // Sorted, since name servers rotate their records.
        List<Address> resolved = resolver.resolve(host, port).stream()
                .filter(address -> !address.isWildcard())
                .sorted()
                .toList();
        if (resolved.isEmpty()) return null;
        if (resolved.getFirst().v6() == resolved.getLast().v6()) return new SetListenAddresses(resolved);
        List<Address> own = bound.isWildcard()
                ? withPort(LocalAddress.preferred(local, LocalAddress.sources(seedAddresses())))
                : List.of(bound);
        List<Boolean> families =
                own.isEmpty() ? List.of(false) : own.stream().map(Address::v6).toList();
        return new SetListenAddresses(resolved.stream()
                .filter(address -> families.contains(address.v6()))
                .sorted(Comparator.comparingInt(address -> families.indexOf(address.v6())))
                .toList());
    }

    private List<Address> literalSeeds() {
        return seeds.stream()
                .map(seed -> Address.parse(seed, bound.port()))
                .filter(Objects::nonNull)
                .toList();
    }

    /** Returns the literal seeds or, if there are none, the addresses of the first seed that resolves. */
    private List<Address> seedAddresses() {
        if (resolvedSeeds.isEmpty()) resolvedSeeds = literalSeeds();
        for (String seed : seeds) if (resolvedSeeds.isEmpty()) resolvedSeeds = resolver.resolve(host(seed), port(seed));
        return resolvedSeeds;
    }

    private static String host(String hostAndPort) {
        return hostAndPort.split(":", 2)[0];
    }

    private int port(String hostAndPort) {
        int colon = hostAndPort.indexOf(':');
        return colon < 0 ? bound.port() : Integer.parseInt(hostAndPort.substring(colon + 1));
    }
}
