package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import java.io.UncheckedIOException;
import java.net.Inet4Address;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** An advertised interface name or host name, re-resolved periodically because its address may change. */
public final class AdvertisedHost {
    private static final Duration PERIOD = Duration.ofSeconds(30);

    private final IntFunction<List<Address>> lookups; // takes the lookup's sequence number
    private Address current;
    private int number;

    AdvertisedHost(IntFunction<List<Address>> lookups, Address current) {
        this.lookups = lookups;
        this.current = current;
    }

    /**
     * Resolves the name synchronously.
     *
     * @throws IllegalArgumentException if it is neither an interface nor a known host
     */
    public static AdvertisedHost find(String name, int port) {
        Address local = ofInterface(name, port);
        if (local != null)
            return new AdvertisedHost(
                    number -> {
                        Address now = ofInterface(name, port);
                        return now == null ? List.of() : List.of(now);
                    },
                    local);
        List<Address> found = DnsResolver.addresses(name, 0, port);
        if (found.isEmpty())
            throw new IllegalArgumentException(
                    "invalid advertise address \"" + name + "\": not an IP address, a local interface or a known host");
        return new AdvertisedHost(number -> DnsResolver.addresses(name, number, port), found.getFirst());
    }

    private static @Nullable Address ofInterface(String name, int port) {
        try {
            NetworkInterface found = NetworkInterface.getByName(name);
            if (found == null) return null;
            return found.inetAddresses()
                    .min(Comparator.comparing(ip -> !(ip instanceof Inet4Address)))
                    .map(ip -> Address.of(ip.getAddress(), port))
                    .orElse(null);
        } catch (SocketException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the most recently resolved address. */
    public Address address() {
        return current;
    }

    /** Re-resolves the name every 30 seconds until {@code stopped}, and reports each change. */
    public void watch(BooleanSupplier stopped, Consumer<Address> onChange) {
        repeat(stopped, () -> {
            if (refresh()) onChange.accept(current);
        });
    }

    /** Reports this host's addresses now and after each change, until {@code stopped}. */
    public static void watchLocalAddresses(int port, BooleanSupplier stopped, Consumer<List<Address>> onChange) {
        AtomicReference<List<Address>> known = new AtomicReference<>(AddressSelector.all(port));
        onChange.accept(known.get());
        repeat(stopped, () -> {
            List<Address> now = AddressSelector.all(port);
            if (!now.isEmpty() && !now.equals(known.getAndSet(now))) onChange.accept(now);
        });
    }

    private static void repeat(BooleanSupplier stopped, Runnable task) {
        Thread.ofPlatform().daemon().name("grapevine-address-watcher").start(() -> {
            try {
                while (true) {
                    Thread.sleep(PERIOD);
                    if (stopped.getAsBoolean()) return;
                    try {
                        task.run();
                    } catch (RuntimeException e) {
                        RuntimeLog.LOG.debug("failed to refresh the advertised address: {}", e.toString());
                    }
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /**
     * Re-resolves the name and returns whether the address changed. Round-robin DNS and failed lookups are not changes.
     */
    boolean refresh() {
        List<Address> found = lookups.apply(++number);
        if (found.isEmpty() || found.contains(current)) return false;
        current = found.getFirst();
        return true;
    }
}
