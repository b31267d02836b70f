package dev.grapevine.agent.dns;

import dev.grapevine.core.Address;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.xbill.DNS.CNAMERecord;
import org.xbill.DNS.DClass;
import org.xbill.DNS.NSRecord;
import org.xbill.DNS.Name;
import org.xbill.DNS.PTRRecord;
import org.xbill.DNS.Record;
import org.xbill.DNS.SOARecord;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;

/** Creates resource records with one TTL, and converts names and addresses. */
record Records(long ttlSeconds) {
    private static final int MAX_TXT_BYTES = 255;
    private static final Pattern HOST = Pattern.compile("[\\w-]{1,63}(\\.[\\w-]{1,63})*\\.?");

    /** Converts a name chosen by a member; returns null if it is not a valid host name. */
    static @Nullable Name name(String text, Name zone) {
        if (!HOST.matcher(text).matches()) return null;
        try {
            return Name.fromString(text, text.endsWith(".") ? null : zone);
        } catch (TextParseException tooLong) {
            return null;
        }
    }

    /** Returns the 4 or 16 bytes of an IP address; null for a host name. */
    static byte @Nullable [] ip(String host) {
        Address address = Address.parse(host, 1);
        return address == null ? null : address.ip();
    }

    /** Returns an A or AAAA record. */
    Record address(Name name, byte[] ip) {
        return Record.newRecord(name, ip.length == 4 ? Type.A : Type.AAAA, DClass.IN, ttlSeconds, ip);
    }

    Record cname(Name name, Name target) {
        return new CNAMERecord(name, DClass.IN, ttlSeconds, target);
    }

    Record ptr(Name name, Name target) {
        return new PTRRecord(name, DClass.IN, ttlSeconds, target);
    }

    Record srv(Name name, int weight, int port, Name target) {
        return new SRVRecord(name, DClass.IN, ttlSeconds, 1, weight, port, target);
    }

    Record ns(Name zone, Name server) {
        return new NSRecord(zone, DClass.IN, ttlSeconds, server);
    }

    /** Returns a TXT record, split into length-prefixed strings of at most 255 bytes (RFC 1035, section 3.3.14). */
    Record txt(Name name, String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        ByteArrayOutputStream parts = new ByteArrayOutputStream();
        for (int offset = 0; offset < bytes.length; offset += MAX_TXT_BYTES) {
            int length = Math.min(MAX_TXT_BYTES, bytes.length - offset);
            parts.write(length);
            parts.write(bytes, offset, length);
        }
        return Record.newRecord(name, Type.TXT, DClass.IN, ttlSeconds, parts.toByteArray());
    }

    /** Returns the SOA record, whose minimum is the TTL of negative answers (RFC 2308). */
    Record soa(Name zone) {
        Name server = Name.fromConstantString("ns." + zone);
        Name admin = Name.fromConstantString("hostmaster." + zone);
        return new SOARecord(zone, DClass.IN, ttlSeconds, server, admin, 1, 3_600, 600, 86_400, ttlSeconds);
    }
}
