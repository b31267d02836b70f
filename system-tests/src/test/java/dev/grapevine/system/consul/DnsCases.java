package dev.grapevine.system.consul;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.Type;

/** The answers of the DNS interface. */
final class DnsCases {
    private enum Transport {
        UDP,
        EDNS,
        TCP
    }

    private DnsCases() {}

    static void run(Side side) throws IOException {
        for (int i = 1; i <= 10; i++) register(side, "ten", "10.1.0." + i);
        register(side, "six", "2001:db8::1");
        register(side, "named", "db.example.com");
        register(side, "inner", "n1.node.consul");
        register(side, "chain", "ten.service.consul");
        for (String address : List.of("db.example.com", "10.2.0.1", "10.2.0.2")) register(side, "mixed", address);
        register(side, "Case", "10.3.0.1");
        register(side, "case", "10.3.0.2");
        side.register("sick", "'Check': {'TTL': '1h'}");
        side.register("dotted", "'Tags': ['v1.2'], 'Port': 80");
        side.settled("catalog/services");

        for (String question : Side.words("""
                web.service.consul/A WEB.Service.Consul/A web.service.consul/SRV web.service.consul/AAAA web.service.consul/ANY
                web.service.consul/TXT web.service.dc1.consul/A web.service.dc2.consul/A v1.web.service.consul/A
                blue.web.service.consul/A none.web.service.consul/A v1.2.dotted.service.consul/A _web._tcp.service.consul/SRV
                _web._v2.service.consul/SRV _web._tcp.consul/SRV _web._tcp.service.dc1.consul/SRV _web._v2.consul/SRV
                sick.service.consul/A none.service.consul/A six.service.consul/A six.service.consul/AAAA six.service.consul/SRV
                named.service.consul/A named.service.consul/SRV inner.service.consul/A case.service.consul/A n1.node.consul/A
                n1.node.dc1.consul/A n1.node.consul/TXT n1.node.consul/SRV none.node.consul/A 0a000002.addr.dc1.consul/A
                0a000002.addr.consul/A consul.service.consul/A consul/NS service.consul/A web.query.consul/A example.com/A
                2.0.0.10.in-addr.arpa/PTR 1.0.0.127.in-addr.arpa/PTR"""))
            side.observe(question.replace('/', ' '), brief(ask(side, question, Transport.UDP)));
        side.observe(
                "a service whose address is another service has addresses",
                addresses(ask(side, "chain.service.consul/A", Transport.UDP), Section.ANSWER) > 0);
        boolean hidden = false;
        for (int i = 0; i < 100; i++)
            hidden |= addresses(ask(side, "mixed.service.consul/A", Transport.UDP), Section.ANSWER) == 0;
        side.observe("one instance with a host name sometimes hides two with addresses", hidden);
        for (String type : List.of("A", "SRV"))
            for (Transport transport : Transport.values()) {
                Message reply = ask(side, "ten.service.consul/" + type, transport);
                side.observe(
                        "ten instances, " + type + " by " + transport,
                        reply.getSection(Section.ANSWER).size() + " answers, " + addresses(reply, Section.ADDITIONAL)
                                + " additional" + (reply.getHeader().getFlag(Flags.TC) ? ", truncated" : ""));
            }
        side.observe(
                "flags",
                ask(side, "web.service.consul/A", Transport.UDP)
                        .getHeader()
                        .printFlags()
                        .strip());
        side.observe(
                "SRV target",
                ((SRVRecord) ask(side, "v1.web.service.consul/SRV", Transport.UDP)
                                .getSection(Section.ANSWER)
                                .getFirst())
                        .getTarget());
    }

    private static void register(Side side, String name, String address) throws IOException {
        side.register(name, "'ID': '" + name + "-" + address + "', 'Address': '" + address + "', 'Port': 80");
    }

    private static Message ask(Side side, String question, Transport transport) throws IOException {
        SimpleResolver resolver =
                new SimpleResolver(new InetSocketAddress(InetAddress.getLoopbackAddress(), side.dnsPort));
        resolver.setIgnoreTruncation(true);
        resolver.setTCP(transport == Transport.TCP);
        resolver.setEDNS(transport == Transport.EDNS ? 0 : -1, 4096, 0, List.of());
        String[] nameAndType = question.split("/", 2);
        return resolver.send(Message.newQuery(
                Record.newRecord(Name.fromString(nameAndType[0] + "."), Type.value(nameAndType[1]), DClass.IN)));
    }

    private static long addresses(Message reply, int section) {
        return reply.getSection(section).stream()
                .filter(record -> record.getType() == Type.A)
                .count();
    }

    private static String brief(Message reply) {
        Stream<String> answers = reply.getSection(Section.ANSWER).stream()
                .map(record -> Type.string(record.getType()) + " "
                        + record.rdataToString().replace(".dc1.", "."))
                .filter(text -> !text.contains("consul-network-segment"))
                .sorted();
        boolean hasSoa = reply.getSection(Section.AUTHORITY).stream().anyMatch(record -> record.getType() == Type.SOA);
        return Stream.concat(Stream.of(Rcode.string(reply.getRcode()) + (hasSoa ? " with SOA" : "")), answers)
                .collect(Collectors.joining(", "));
    }
}
