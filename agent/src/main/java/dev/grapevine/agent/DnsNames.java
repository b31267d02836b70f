package dev.grapevine.agent;

import dev.grapevine.Service;
import dev.grapevine.Service.Health;
import dev.grapevine.ServiceRegistry.Instance;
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
 * The names that the agent knows: {@code web.service}, {@code v2.web.service}, {@code _web._tcp.service} (RFC 2782) and
 * {@code a.node}, below {@code grapevine} and {@code consul}. Only healthy services are found, in random order.
 */
final class DnsNames {
    private static final int MOST = 100; // of one service; more fit no answer
    private static final int MOST_TEXT = 255;

    private static final Pattern HOST = Pattern.compile("[\\w-]{1,63}(\\.[\\w-]{1,63})*\\.?");

    private final Catalog catalog;
    private final long ttlSeconds;
    private final List<Name> zones;

    DnsNames(Catalog catalog, long ttlSeconds) {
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

    /** Fills the answer to a question. */
    void answer(Record question, Message answer) {
        Name asked = question.getName();
        Name zone = zones.stream().filter(asked::subdomain).findFirst().orElse(null);
        // This agent forwards nothing, and nobody copies its whole zone.
        if (zone == null
                || question.getDClass() != DClass.IN
                || List.of(Type.AXFR, Type.IXFR).contains(question.getType())) {
            answer.getHeader().setRcode(Rcode.REFUSED);
            return;
        }
        answer.getHeader().setFlag(Flags.AA);
        boolean known = asked.equals(zone) || answer(question, labels(asked, zone), zone, answer);
        if (!catalog.mayAnswer(known)) {
            answer.removeAllRecords(Section.ANSWER);
            answer.removeAllRecords(Section.ADDITIONAL);
            answer.getHeader().setRcode(Rcode.SERVFAIL);
            return;
        }
        if (!known) answer.getHeader().setRcode(Rcode.NXDOMAIN);
        if (asked.equals(zone) && question.getType() == Type.SOA) answer.addRecord(authority(zone), Section.ANSWER);
        if (answer.getSection(Section.ANSWER).isEmpty()) answer.addRecord(authority(zone), Section.AUTHORITY);
    }

    private static List<String> labels(Name asked, Name zone) {
        List<String> labels = new ArrayList<>();
        for (int i = 0; i < asked.labels() - zone.labels(); i++)
            labels.add(asked.getLabelString(i).toLowerCase(Locale.ROOT));
        return labels;
    }

    /** Returns false if there is no such name. */
    private boolean answer(Record question, List<String> labels, Name zone, Message answer) {
        int last = labels.size() - 1;
        if (labels.get(last).equals(catalog.datacenter.toLowerCase(Locale.ROOT)) && --last < 0) return true;
        List<String> before = labels.subList(0, last);
        // Resolvers ask for the last parts of a name first, and no longer one if these are unknown (RFC 9156).
        if (before.isEmpty()) return List.of("service", "node", "addr").contains(labels.get(last));
        return switch (labels.get(last)) {
            case "service" -> service(question, before, zone, answer);
            case "node" -> node(question, String.join(".", before), answer);
            case "addr" -> address(question, before, answer);
            default -> false;
        };
    }

    private boolean service(Record question, List<String> labels, Name zone, Message answer) {
        List<Instance> found = find(String.join(".", labels), null);
        if (found.isEmpty() && labels.size() == 2) {
            String first = labels.getFirst();
            String second = labels.getLast();
            if (!first.startsWith("_") || !second.startsWith("_")) found = find(second, first);
            else found = find(first.substring(1), second.equals("_tcp") ? null : second.substring(1));
        }
        if (found.isEmpty()) return labels.size() == 1 && labels.getFirst().startsWith("_"); // the end of _web._tcp
        Collections.shuffle(found);
        for (Instance each : found.subList(0, Math.min(MOST, found.size()))) {
            String host = host(each);
            if (question.getType() != Type.SRV) {
                addAddress(question, host, answer);
                continue;
            }
            Service service = each.service();
            Name target = target(each, host, zone);
            if (target == null) continue; // of no use to others, and no reason to hide the rest
            answer.addRecord(
                    new SRVRecord(
                            question.getName(), DClass.IN, ttlSeconds, 1, service.weight(), service.port(), target),
                    Section.ANSWER);
            byte[] ip = literal(host);
            if (ip != null) add(address(target, ip), answer, Section.ADDITIONAL);
        }
        return true;
    }

    private List<Instance> find(String name, @Nullable String tag) {
        List<Instance> all = catalog.instances(name);
        if (all.isEmpty()) { // DNS ignores upper and lower case
            for (String service : catalog.node.services().names())
                if (service.equalsIgnoreCase(name)) all = catalog.instances(service);
        }
        List<Instance> found = new ArrayList<>();
        for (Instance each : all)
            if (each.health() != Health.CRITICAL
                    && (tag == null || each.service().tags().stream().anyMatch(tag::equalsIgnoreCase))) found.add(each);
        return surest(found);
    }

    /** Leaves out suspect members as long as there are others: it takes some seconds to be sure that a host has failed. */
    static List<Instance> surest(List<Instance> found) {
        List<Instance> sure = new ArrayList<>(found);
        sure.removeIf(each -> each.node().status() != Status.ALIVE);
        return sure.isEmpty() ? found : sure;
    }

    /**
     * Where an instance is reached. Some services register the name of their host, which not every resolver can look up:
     * then it is the address of their member.
     */
    static String host(Instance instance) {
        String address = instance.address();
        return literal(address) == null
                        && firstLabel(address)
                                .equalsIgnoreCase(firstLabel(instance.node().name()))
                ? instance.node().address().host()
                : address;
    }

    private static String firstLabel(String name) {
        int dot = name.indexOf('.');
        return dot < 0 ? name : name.substring(0, dot);
    }

    /** The host in an SRV record: its node, or a name that spells the address; null if there is none. */
    private static @Nullable Name target(Instance instance, String host, Name zone) {
        byte[] ip = literal(host);
        if (ip == null) return host(host, Name.root);
        Name node = host.equals(instance.node().address().host())
                ? host(instance.node().name() + ".node", zone)
                : null;
        return node != null ? node : host(HexFormat.of().formatHex(ip) + ".addr", zone);
    }

    /** A name from what members call themselves; null if it is no host name. */
    private static @Nullable Name host(String text, Name zone) {
        if (!HOST.matcher(text).matches()) return null;
        try {
            return Name.fromString(text, text.endsWith(".") ? null : zone);
        } catch (TextParseException tooLong) {
            return null;
        }
    }

    private boolean node(Record question, String name, Message answer) {
        for (Member member : catalog.node.members()) {
            if (!member.name().equalsIgnoreCase(name) || !member.isLive()) continue;
            addAddress(question, member.address().host(), answer);
            if (question.getType() == Type.TXT)
                member.tags()
                        .asMap()
                        .forEach((key, value) ->
                                answer.addRecord(text(question.getName(), key + "=" + value), Section.ANSWER));
            return true;
        }
        return false;
    }

    /** A text in parts of at most 255 bytes, each after its length (RFC 1035, section 3.3.14). */
    private Record text(Name name, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        ByteArrayOutputStream parts = new ByteArrayOutputStream();
        for (int at = 0; at < bytes.length; at += MOST_TEXT) {
            int length = Math.min(MOST_TEXT, bytes.length - at);
            parts.write(length);
            parts.write(bytes, at, length);
        }
        return Record.newRecord(name, Type.TXT, DClass.IN, ttlSeconds, parts.toByteArray());
    }

    private boolean address(Record question, List<String> labels, Message answer) {
        try {
            if (labels.size() != 1) return false;
            byte[] ip = HexFormat.of().parseHex(labels.getFirst());
            if (ip.length != 4 && ip.length != 16) return false;
            addAddress(question, address(question.getName(), ip), answer);
            return true;
        } catch (IllegalArgumentException malformed) {
            return false;
        }
    }

    private void addAddress(Record question, String host, Message answer) {
        byte[] ip = literal(host);
        if (ip != null) {
            addAddress(question, address(question.getName(), ip), answer);
            return;
        }
        // An alias stands alone (RFC 1034).
        Name alias = host(host, Name.root);
        if (alias != null && answer.getSection(Section.ANSWER).isEmpty())
            answer.addRecord(new CNAMERecord(question.getName(), DClass.IN, ttlSeconds, alias), Section.ANSWER);
    }

    private static void addAddress(Record question, Record address, Message answer) {
        boolean wanted = question.getType() == Type.ANY || question.getType() == address.getType();
        if (wanted && !answer.findRRset(question.getName(), Type.CNAME, Section.ANSWER))
            add(address, answer, Section.ANSWER);
    }

    private static void add(Record record, Message answer, int section) {
        if (!answer.findRecord(record, section)) answer.addRecord(record, section);
    }

    private Record address(Name name, byte[] ip) {
        try {
            InetAddress address = InetAddress.getByAddress(ip);
            return ip.length == 4
                    ? new ARecord(name, DClass.IN, ttlSeconds, address)
                    : new AAAARecord(name, DClass.IN, ttlSeconds, address);
        } catch (UnknownHostException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    private static byte @Nullable [] literal(String host) {
        dev.grapevine.core.Address address = dev.grapevine.core.Address.parse(host, 1);
        return address == null ? null : address.ip();
    }

    private Record authority(Name zone) {
        Name host = name("ns." + zone);
        return new SOARecord(zone, DClass.IN, ttlSeconds, host, name("hostmaster." + zone), 1, 3_600, 600, 86_400, 0);
    }
}
