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
public final class OwnName {
    private static final Duration PERIOD = Duration.ofSeconds(30);

    private final IntFunction<List<Address>> lookups; // takes the lookup's sequence number
    private Address present;
    private int number;

    OwnName(IntFunction<List<Address>> lookups, Address present) {
        this.lookups = lookups;
        this.present = present;
    }

    /**
     * Resolves the name synchronously.
     *
     * @throws IllegalArgumentException if it is neither an interface nor a known host
     */
    public static OwnName find(String name, int port) {
        Address own = ofInterface(name, port);
        if (own != null)
            return new OwnName(
                    number -> {
                        Address now = ofInterface(name, port);
                        return now == null ? List.of() : List.of(now);
                    },
                    own);
        List<Address> found = HostNames.addresses(name, 0, port);
        if (found.isEmpty())
            throw new IllegalArgumentException("the advertised address \"" + name
                    + "\" is no address, no interface of this computer and no known host");
        return new OwnName(number -> HostNames.addresses(name, number, port), found.getFirst());
    }

    private static @Nullable Address ofInterface(String name, int port) {
        try {
            NetworkInterface found = NetworkInterface.getByName(name);
            if (found == null) return null;
            return found.inetAddresses()
                    .min(Comparator.comparing(each -> !(each instanceof Inet4Address)))
                    .map(each -> Address.of(each.getAddress(), port))
                    .orElse(null);
        } catch (SocketException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    /** Returns the most recently resolved address. */
    public Address address() {
        return present;
    }

    /** Re-resolves the name every 30 seconds until {@code stopped}, and reports each change. */
    public void follow(BooleanSupplier over, Consumer<Address> changed) {
        repeat(over, () -> {
            if (lookUp()) changed.accept(present);
        });
    }

    /** Reports this host's addresses now and after each change, until {@code stopped}. */
    public static void followAll(int port, BooleanSupplier over, Consumer<List<Address>> changed) {
        AtomicReference<List<Address>> known = new AtomicReference<>(OwnAddress.all(port));
        changed.accept(known.get());
        repeat(over, () -> {
            List<Address> now = OwnAddress.all(port);
            if (!now.isEmpty() && !now.equals(known.getAndSet(now))) changed.accept(now);
        });
    }

    private static void repeat(BooleanSupplier over, Runnable look) {
        Thread.ofPlatform().daemon().name("own-name").start(() -> {
            try {
                while (true) {
                    Thread.sleep(PERIOD);
                    if (over.getAsBoolean()) return;
                    try {
                        look.run();
                    } catch (RuntimeException failed) {
                        RuntimeLog.LOG.debug("the own address cannot be looked up now: {}", failed.toString());
                    }
                }
            } catch (InterruptedException stop) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /**
     * Re-resolves the name and returns whether the address changed. Round-robin DNS and failed lookups are not changes.
     */
    boolean lookUp() {
        List<Address> found = lookups.apply(++number);
        if (found.isEmpty() || found.contains(present)) return false;
        present = found.getFirst();
        return true;
    }
}
