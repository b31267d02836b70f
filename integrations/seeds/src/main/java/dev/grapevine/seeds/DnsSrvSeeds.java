package dev.grapevine.seeds;

import dev.grapevine.SeedProvider;
import dev.grapevine.SeedProvider.Coverage;
import dev.grapevine.core.Address;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.AAAARecord;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.Cache;
import org.xbill.DNS.Credibility;
import org.xbill.DNS.ExtendedResolver;
import org.xbill.DNS.Lookup;
import org.xbill.DNS.Name;
import org.xbill.DNS.RRset;
import org.xbill.DNS.Record;
import org.xbill.DNS.Resolver;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.SetResponse;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;

/**
 * Finds seeds in DNS SRV records (RFC 2782), which give each seed its own port. It returns the first 100 targets by
 * priority and name, so that all nodes have seeds in common. Weights do not matter. A name that does not exist has no
 * seeds; a name server that fails is an error. Immutable.
 */
public final class DnsSrvSeeds implements SeedProvider {
    private static final int DNS_PORT = 53;
    private static final int MAX_TARGETS = 100; // one live member suffices to join
    private static final Duration SERVER_TIMEOUT = Duration.ofSeconds(3);

    private final Name name;
    private final @Nullable Address nameServer;

    private DnsSrvSeeds(Name name, @Nullable Address nameServer) {
        this.name = name;
        this.nameServer = nameServer;
    }

    /**
     * Returns a provider that asks the system's name servers.
     *
     * @param name such as {@code _gossip._tcp.orders.example.org}; without a final dot, the search domains apply
     * @throws IllegalArgumentException if it is not a DNS name
     */
    public static DnsSrvSeeds of(String name) {
        String error = "invalid SRV name \"" + name + "\": expected a DNS name such as _gossip._tcp.example.org";
        if (!name.matches("[\\w][\\w.-]*")) throw new IllegalArgumentException(error);
        try {
            return new DnsSrvSeeds(Name.fromString(name), null);
        } catch (TextParseException e) {
            throw new IllegalArgumentException(error, e);
        }
    }

    /**
     * Returns a copy that asks this name server, also for the addresses of the targets.
     *
     * @param address {@code IP} or {@code IP:PORT}
     * @throws IllegalArgumentException if it is neither
     */
    public DnsSrvSeeds withNameServer(String address) {
        Address parsed = Address.parse(address, DNS_PORT);
        if (parsed == null || parsed.port() == 0)
            throw new IllegalArgumentException("invalid name server \"" + address + "\": expected IP or IP:PORT");
        return new DnsSrvSeeds(name, parsed);
    }

    /** Returns a listing that is not complete, since name servers omit unhealthy targets and truncate long answers. */
    @Override
    public Listing list(Context node) throws IOException {
        return new Listing(seeds(node), List.of(), Coverage.SAMPLE);
    }

    @Override
    public List<String> seeds(Context node) throws IOException {
        Resolver resolver = resolver();
        Cache cache = new Cache(); // of this poll only; it collects the addresses that come with the answer
        List<SRVRecord> records = lookUp(name, Type.SRV, resolver, cache).stream()
                .map(SRVRecord.class::cast)
                .filter(record -> !record.getTarget().equals(Name.root) && record.getPort() != 0) // "no service"
                .sorted(Comparator.comparingInt(SRVRecord::getPriority)
                        .thenComparing(SRVRecord::getTarget)
                        .thenComparingInt(SRVRecord::getPort))
                .limit(MAX_TARGETS)
                .toList();
        List<String> seeds = new ArrayList<>();
        for (SRVRecord record : records)
            for (String host : hosts(record.getTarget(), resolver, cache))
                seeds.add(Seeds.hostAndPort(host, record.getPort()));
        return seeds;
    }

    private Resolver resolver() throws IOException {
        Resolver resolver = nameServer == null
                ? new ExtendedResolver()
                : new SimpleResolver(
                        new InetSocketAddress(InetAddress.getByName(nameServer.host()), nameServer.port()));
        if (resolver instanceof ExtendedResolver all)
            for (Resolver server : all.getResolvers()) server.setTimeout(SERVER_TIMEOUT);
        else resolver.setTimeout(SERVER_TIMEOUT);
        return resolver;
    }

    /** Returns the target's addresses, or else its name, which the node resolves when it needs to. */
    private List<String> hosts(Name target, Resolver resolver, Cache cache) {
        List<Record> records = new ArrayList<>();
        for (int type : List.of(Type.A, Type.AAAA)) {
            SetResponse known = cache.lookupRecords(target, type, Credibility.ANY);
            if (known.isSuccessful()) for (RRset set : known.answers()) records.addAll(set.rrs());
        }
        if (records.isEmpty() && nameServer != null)
            for (int type : List.of(Type.A, Type.AAAA))
                records.addAll(answers(run(target, type, resolver, cache))); // one bad target must not hide the others
        List<String> hosts = new ArrayList<>();
        for (Record record : records) {
            if (record instanceof ARecord v4) hosts.add(v4.getAddress().getHostAddress());
            else if (record instanceof AAAARecord v6) hosts.add(v6.getAddress().getHostAddress());
        }
        return hosts.isEmpty() ? List.of(target.toString(true)) : hosts;
    }

    private static List<Record> lookUp(Name name, int type, Resolver resolver, Cache cache) throws IOException {
        Lookup lookup = run(name, type, resolver, cache);
        if (lookup.getResult() == Lookup.TRY_AGAIN || lookup.getResult() == Lookup.UNRECOVERABLE)
            throw new IOException("the name server gave no answer: " + lookup.getErrorString());
        return answers(lookup);
    }

    private static Lookup run(Name name, int type, Resolver resolver, Cache cache) {
        Lookup lookup = new Lookup(name, type);
        lookup.setResolver(resolver);
        lookup.setCache(cache);
        lookup.run();
        return lookup;
    }

    private static List<Record> answers(Lookup lookup) {
        return lookup.getResult() == Lookup.SUCCESSFUL ? List.of(lookup.getAnswers()) : List.of();
    }

    @Override
    public String toString() {
        return "DNS SRV " + name + (nameServer == null ? "" : " at " + nameServer);
    }
}
