package dev.grapevine.agent.dns;

import dev.grapevine.Service;
import dev.grapevine.Service.Health;
import dev.grapevine.ServiceRegistry.Instance;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.io.ByteArrayOutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.AAAARecord;
import org.xbill.DNS.ARecord;
import org.xbill.DNS.CNAMERecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.SOARecord;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;

/**
 * Resolves {@code web.service}, {@code v2.web.service}, {@code _web._tcp.service} (RFC 2782) and {@code a.node} in the
 * zones {@code grapevine} and {@code consul}. Returns only instances that are not critical, in random order.
 */
public final class DnsResolver {
    private static final int MAX_INSTANCES = 100; // per response; more would not fit
    private static final int MAX_TXT_BYTES = 255;

    private static final Pattern HOST = Pattern.compile("[\\w-]{1,63}(\\.[\\w-]{1,63})*\\.?");

    private final Catalog catalog;
    private final long ttlSeconds;
    private final List<Name> zones;

    public DnsResolver(Catalog catalog, long ttlSeconds) {
        this.catalog = catalog;
        this.ttlSeconds = ttlSeconds;
        this.zones = List.of(name("grapevine."), name("consul."));
    }

    private static Name name(String text) {
        try {
            return Name.fromString(text);
        } catch (TextParseException malformed) {
            throw new IllegalArgumentException(malformed);
        }
    }

    /** Adds the records and the response code for a question to {@code response}. */
    void resolve(Record question, Message response) {
        Name queryName = question.getName();
        Name zone = zones.stream().filter(queryName::subdomain).findFirst().orElse(null);
        // No recursion, and no zone transfers.
        if (zone == null
                || question.getDClass() != DClass.IN
                || List.of(Type.AXFR, Type.IXFR).contains(question.getType())) {
            response.getHeader().setRcode(Rcode.REFUSED);
            return;
        }
        response.getHeader().setFlag(Flags.AA);
        boolean exists = queryName.equals(zone) || resolve(question, labels(queryName, zone), zone, response);
        if (!catalog.canServe(exists) || catalog.isTooStale(catalog.node().health())) {
            response.removeAllRecords(Section.ANSWER);
            response.removeAllRecords(Section.ADDITIONAL);
            response.getHeader().setRcode(Rcode.SERVFAIL);
            return;
        }
        if (!exists) response.getHeader().setRcode(Rcode.NXDOMAIN);
        if (queryName.equals(zone) && question.getType() == Type.SOA)
            response.addRecord(soaRecord(zone), Section.ANSWER);
        if (response.getSection(Section.ANSWER).isEmpty()) response.addRecord(soaRecord(zone), Section.AUTHORITY);
    }

    private static List<String> labels(Name queryName, Name zone) {
        List<String> labels = new ArrayList<>();
        for (int i = 0; i < queryName.labels() - zone.labels(); i++)
            labels.add(queryName.getLabelString(i).toLowerCase(Locale.ROOT));
        return labels;
    }

    /** Adds the records for a name inside the zone. Returns false if the name does not exist. */
    private boolean resolve(Record question, List<String> labels, Name zone, Message response) {
        int last = labels.size() - 1;
        if (labels.get(last).equals(catalog.datacenter().toLowerCase(Locale.ROOT)) && --last < 0) return true;
        List<String> prefix = labels.subList(0, last);
        // Empty non-terminals must exist: with QNAME minimisation (RFC 9156), a resolver stops at NXDOMAIN.
        if (prefix.isEmpty()) return List.of("service", "node", "addr").contains(labels.get(last));
        return switch (labels.get(last)) {
            case "service" -> resolveService(question, prefix, zone, response);
            case "node" -> resolveNode(question, String.join(".", prefix), response);
            case "addr" -> address(question, prefix, response);
            default -> false;
        };
    }

    private boolean resolveService(Record question, List<String> labels, Name zone, Message response) {
        List<Instance> instances = find(String.join(".", labels), null);
        if (instances.isEmpty() && labels.size() == 2) {
            String first = labels.getFirst();
            String second = labels.getLast();
            if (!first.startsWith("_") || !second.startsWith("_")) instances = find(second, first);
            else instances = find(first.substring(1), second.equals("_tcp") ? null : second.substring(1));
        }
        if (instances.isEmpty())
            return labels.size() == 1 && labels.getFirst().startsWith("_"); // the parent of _web._tcp
        Collections.shuffle(instances);
        for (Instance instance : instances.subList(0, Math.min(MAX_INSTANCES, instances.size()))) {
            String host = host(instance);
            if (question.getType() != Type.SRV) {
                for (String each : hosts(instance.node(), host)) addAddress(question, each, response);
                continue;
            }
            Service service = instance.service();
            Name target = target(instance, host, zone);
            if (target == null) continue; // one unusable address must not hide the other instances
            response.addRecord(
                    new SRVRecord(
                            question.getName(), DClass.IN, ttlSeconds, 1, service.weight(), service.port(), target),
                    Section.ANSWER);
            boolean isNodeName = target.subdomain(name("node." + zone));
            for (String each : isNodeName ? hosts(instance.node(), host) : List.of(host)) {
                byte[] ip = ipLiteral(each);
                if (ip != null) add(address(target, ip), response, Section.ADDITIONAL);
            }
        }
        return true;
    }

    private List<Instance> find(String name, @Nullable String tag) {
        List<Instance> candidates = catalog.instances(name);
        if (candidates.isEmpty()) { // DNS names are case-insensitive
            for (String service : catalog.node().services().names())
                if (service.equalsIgnoreCase(name)) candidates = catalog.instances(service);
        }
        List<Instance> instances = new ArrayList<>();
        for (Instance instance : candidates)
            if (instance.health() != Health.CRITICAL
                    && (tag == null || instance.service().tags().stream().anyMatch(tag::equalsIgnoreCase)))
                instances.add(instance);
        return preferAlive(instances);
    }

    /**
     * Omits instances on suspect members unless there are no others, since a failure declaration takes several seconds.
     */
    static List<Instance> preferAlive(List<Instance> instances) {
        List<Instance> alive = new ArrayList<>(instances);
        alive.removeIf(instance -> instance.node().status() != Status.ALIVE);
        return alive.isEmpty() ? instances : alive;
    }

    /**
     * Returns the host of an instance. If it registered its own host name, which not every resolver can look up,
     * returns the member's address instead.
     */
    static String host(Instance instance) {
        String address = instance.address();
        return ipLiteral(address) == null
                        && firstLabel(address)
                                .equalsIgnoreCase(firstLabel(instance.node().name()))
                ? instance.node().address().host()
                : address;
    }

    /** Returns {@code host}, and the member's alternate address if {@code host} is the member's own. */
    private static List<String> hosts(Member member, String host) {
        if (!host.equals(member.address().host())) return List.of(host);
        return member.addresses().stream().map(dev.grapevine.core.Address::host).toList();
    }

    private static String firstLabel(String name) {
        int dot = name.indexOf('.');
        return dot < 0 ? name : name.substring(0, dot);
    }

    /** Returns the SRV target: the node's name, or a name that encodes the address; null if there is no valid one. */
    private static @Nullable Name target(Instance instance, String host, Name zone) {
        byte[] ip = ipLiteral(host);
        if (ip == null) return host(host, Name.root);
        Name node = host.equals(instance.node().address().host())
                ? host(instance.node().name() + ".node", zone)
                : null;
        return node != null ? node : host(HexFormat.of().formatHex(ip) + ".addr", zone);
    }

    /** Converts a name chosen by a member; returns null if it is not a valid host name. */
    private static @Nullable Name host(String text, Name zone) {
        if (!HOST.matcher(text).matches()) return null;
        try {
            return Name.fromString(text, text.endsWith(".") ? null : zone);
        } catch (TextParseException tooLong) {
            return null;
        }
    }

    private boolean resolveNode(Record question, String name, Message response) {
        for (Member member : catalog.node().members()) {
            if (!member.name().equalsIgnoreCase(name) || !member.isLive()) continue;
            for (String host : hosts(member, member.address().host())) addAddress(question, host, response);
            if (question.getType() == Type.TXT)
                member.tags()
                        .asMap()
                        .forEach((key, value) ->
                                response.addRecord(txtRecord(question.getName(), key + "=" + value), Section.ANSWER));
            return true;
        }
        return false;
    }

    /** Returns a TXT record, split into length-prefixed strings of at most 255 bytes (RFC 1035, section 3.3.14). */
    private Record txtRecord(Name name, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        ByteArrayOutputStream parts = new ByteArrayOutputStream();
        for (int offset = 0; offset < bytes.length; offset += MAX_TXT_BYTES) {
            int length = Math.min(MAX_TXT_BYTES, bytes.length - offset);
            parts.write(length);
            parts.write(bytes, offset, length);
        }
        return Record.newRecord(name, Type.TXT, DClass.IN, ttlSeconds, parts.toByteArray());
    }

    private boolean address(Record question, List<String> labels, Message response) {
        try {
            if (labels.size() != 1) return false;
            byte[] ip = HexFormat.of().parseHex(labels.getFirst());
            if (ip.length != 4 && ip.length != 16) return false;
            addAddress(question, address(question.getName(), ip), response);
            return true;
        } catch (IllegalArgumentException malformed) {
            return false;
        }
    }

    private void addAddress(Record question, String host, Message response) {
        byte[] ip = ipLiteral(host);
        if (ip != null) {
            addAddress(question, address(question.getName(), ip), response);
            return;
        }
        // A CNAME cannot be combined with other records (RFC 1034).
        Name alias = host(host, Name.root);
        if (alias != null && response.getSection(Section.ANSWER).isEmpty())
            response.addRecord(new CNAMERecord(question.getName(), DClass.IN, ttlSeconds, alias), Section.ANSWER);
    }

    private static void addAddress(Record question, Record address, Message response) {
        boolean requested = question.getType() == Type.ANY || question.getType() == address.getType();
        if (requested && !response.findRRset(question.getName(), Type.CNAME, Section.ANSWER))
            add(address, response, Section.ANSWER);
    }

    private static void add(Record record, Message response, int section) {
        if (!response.findRecord(record, section)) response.addRecord(record, section);
    }

    private Record address(Name name, byte[] ip) {
        try {
            InetAddress address = InetAddress.getByAddress(ip);
            return ip.length == 4
                    ? new ARecord(name, DClass.IN, ttlSeconds, address)
                    : new AAAARecord(name, DClass.IN, ttlSeconds, address);
        } catch (UnknownHostException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static byte @Nullable [] ipLiteral(String host) {
        dev.grapevine.core.Address address = dev.grapevine.core.Address.parse(host, 1);
        return address == null ? null : address.ip();
    }

    private Record soaRecord(Name zone) {
        Name host = name("ns." + zone);
        return new SOARecord(zone, DClass.IN, ttlSeconds, host, name("hostmaster." + zone), 1, 3_600, 600, 86_400, 0);
    }
}
