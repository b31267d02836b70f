package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Resolves host names on a small pool of platform threads, since a DNS lookup blocks in native code and would pin a
 * virtual thread's carrier.
 *
 * <p>The JVM caches successful lookups for 30 seconds and failures for 10, which is too long while a cluster is
 * starting. That cache is case-sensitive but DNS is not (RFC 4343), so each lookup varies the case of the name to
 * bypass it.
 */
final class DnsResolver {
    private static final int THREADS = 4;
    private static final int MAX_HOSTS = 4_096; // seed providers list new names for as long as the node runs
    private static final long WARN_INTERVAL_NANOS =
            600_000_000_000L; // minimum interval between warnings about one host

    private static final long GRACE_NANOS = 60_000_000_000L; // a service has no DNS record until its first pod is ready

    /** The lookup and logging state of a host name. */
    private static final class HostState {
        int lookups;
        long nextWarningNanos;
        boolean isFailing;
    }

    private final String name;
    private final ConcurrentHashMap<String, HostState> hosts = new ConcurrentHashMap<>();
    private final Set<List<Object>> pending = ConcurrentHashMap.newKeySet();
    private final ThreadPoolExecutor threads;

    DnsResolver(String name) {
        this(name, SharedThreads.of(Thread.ofPlatform().name(name + "-resolver-", 0)));
    }

    DnsResolver(String name, ThreadFactory factory) {
        this.name = name;
        this.threads =
                new ThreadPoolExecutor(THREADS, THREADS, 5, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), factory);
        this.threads.allowCoreThreadTimeOut(true);
    }

    /**
     * Resolves a host asynchronously and passes its addresses to {@code callback}; the list is empty if the host is
     * unknown. A request is dropped while an identical one is pending, so that requests do not pile up during a DNS
     * outage.
     */
    void resolve(String node, String host, int port, Consumer<List<Address>> callback) {
        List<Object> request = List.of(node, host, port);
        if (!pending.add(request)) return;
        try {
            threads.execute(() -> {
                List<Address> found;
                try {
                    if (hosts.size() >= MAX_HOSTS) hosts.clear();
                    HostState state = hosts.computeIfAbsent(host, ignored -> new HostState());
                    synchronized (state) {
                        found = addresses(host, state.lookups++, port);
                        if (!found.isEmpty()) state.isFailing = false;
                        else warnUnknownHost(node, host, state);
                    }
                } finally {
                    pending.remove(request);
                }
                callback.accept(found);
            });
        } catch (RejectedExecutionException e) {
            RuntimeLog.LOG.debug("{}: not resolving {}, the resolver is closed", name, host);
        } catch (OutOfMemoryError e) { // the process's limit of threads, which must not block the next request
            pending.remove(request);
            throw e;
        }
    }

    private static void warnUnknownHost(String node, String host, HostState state) {
        long now = System.nanoTime();
        if (!state.isFailing) state.nextWarningNanos = now + GRACE_NANOS;
        state.isFailing = true;
        if (now - state.nextWarningNanos < 0) return;
        state.nextWarningNanos = now + WARN_INTERVAL_NANOS;
        RuntimeLog.LOG.warn("{}: DNS still has no address for {}: check the name and its DNS record", node, host);
    }

    static List<Address> addresses(String host, int lookup, int port) {
        for (String spelling : List.of(varyCase(host, lookup), host))
            try {
                List<Address> found = new ArrayList<>();
                for (InetAddress ip : InetAddress.getAllByName(spelling)) found.add(Address.of(ip.getAddress(), port));
                return List.copyOf(found);
            } catch (UnknownHostException ignored) {
                // Some resolvers, such as a hosts file passed to the JVM, are case-sensitive: fall back to the
                // original.
            }
        return List.of();
    }

    /** Returns the name with its letters' case flipped according to the bits of {@code lookup}. */
    static String varyCase(String host, int lookup) {
        StringBuilder varied = new StringBuilder(host);
        int bits = lookup;
        for (int i = 0; i < host.length() && bits != 0; i++) {
            char letter = host.charAt(i);
            char upper = Character.toUpperCase(letter);
            char other = upper == letter ? Character.toLowerCase(letter) : upper;
            if (other == letter) continue;
            if ((bits & 1) != 0) varied.setCharAt(i, other);
            bits >>>= 1;
        }
        return varied.toString();
    }

    void close() {
        threads.shutdownNow();
    }
}
