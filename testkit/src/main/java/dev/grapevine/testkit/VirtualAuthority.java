package dev.grapevine.testkit;

import dev.grapevine.TlsProvider;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.runtime.TlsCredentials;
import dev.grapevine.sim.Simulation;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import javax.net.ssl.SSLContext;

/**
 * The CA of one cluster, whose clock is right. Its certificates are X.509 (RFC 5280, section 4.1) with a blank key and
 * signature, so they cost no cryptography and are useless outside the simulation.
 */
final class VirtualAuthority {
    private static final Duration DEFAULT_VALIDITY = Duration.ofDays(365);
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMddHHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    // Tags of DER (X.690), and of the fields of a certificate.
    private static final int INTEGER = 0x02;
    private static final int BITS = 0x03;
    private static final int OCTETS = 0x04;
    private static final int OID = 0x06;
    private static final int UTF8 = 0x0c;
    private static final int GENERALIZED_TIME = 0x18;
    private static final int SEQUENCE = 0x30;
    private static final int SET = 0x31;
    private static final int DNS_NAME = 0x82;
    private static final int VERSION = 0xa0;
    private static final int EXTENSIONS = 0xa3;

    private static final byte[] COMMON_NAME = der(OID, new byte[] {0x55, 4, 3});
    private static final byte[] ORGANIZATION = der(OID, new byte[] {0x55, 4, 10});
    private static final byte[] ALTERNATIVE_NAMES = der(OID, new byte[] {0x55, 29, 17});
    private static final byte[] ED25519 = der(SEQUENCE, der(OID, new byte[] {0x2b, 101, 112}));

    /** Only carries a certificate. */
    private static final class Context extends SSLContext {
        final X509Certificate certificate;

        Context(X509Certificate certificate) {
            super(null, null, "simulated");
            this.certificate = certificate;
        }
    }

    private final Simulation simulation;
    private final String organization;
    private final Map<Integer, Context> issued = new HashMap<>(); // by node index; never iterated
    private final Set<X509Certificate> root;

    VirtualAuthority(Simulation simulation, String organization) {
        this.simulation = simulation;
        this.organization = organization;
        this.root = Set.of(certificate("ca", DEFAULT_VALIDITY.multipliedBy(100)));
    }

    /** Returns a provider of a node's latest certificate. Issues the first one if it has none. */
    TlsProvider provider(int index) {
        if (!issued.containsKey(index)) issue(index, DEFAULT_VALIDITY);
        return new TlsProvider() {
            @Override
            public SSLContext context() {
                return Objects.requireNonNull(issued.get(index));
            }

            @Override
            public Set<X509Certificate> authorities() {
                return root;
            }
        };
    }

    void issue(int index, Duration validity) {
        issued.put(index, new Context(certificate("node-" + index, validity)));
    }

    static TlsCredentials credentialsOf(SSLContext context, Set<X509Certificate> authorities) {
        if (!(context instanceof Context simulated))
            throw new IllegalArgumentException(
                    "tls must come from SimulatedCluster.tls in a simulation, since a handshake is not deterministic");
        return new TlsCredentials(context, List.of(simulated.certificate), authorities, List.of(), null);
    }

    /** Returns whether one CA has issued both. Each subject ends with the organization of its CA. */
    static boolean haveSameIssuer(PeerIdentity first, PeerIdentity second) {
        return second.subject()
                .endsWith(first.subject().substring(first.subject().indexOf(',')));
    }

    private X509Certificate certificate(String holder, Duration validity) {
        Instant now = Instant.ofEpochMilli(simulation.epochMillis());
        Instant notAfter = now.plus(validity).plusMillis(999).truncatedTo(ChronoUnit.SECONDS);
        byte[] names = der(SEQUENCE, ALTERNATIVE_NAMES, der(OCTETS, der(SEQUENCE, text(DNS_NAME, holder))));
        byte[] signed = der(
                SEQUENCE,
                der(VERSION, der(INTEGER, new byte[] {2})),
                der(INTEGER, new byte[] {1}),
                ED25519,
                name("ca"),
                der(SEQUENCE, text(GENERALIZED_TIME, TIME.format(now)), text(GENERALIZED_TIME, TIME.format(notAfter))),
                name(holder),
                der(SEQUENCE, ED25519, der(BITS, new byte[1 + 32])),
                der(EXTENSIONS, der(SEQUENCE, names)));
        byte[] encoded = der(SEQUENCE, signed, ED25519, der(BITS, new byte[1 + 64]));
        try {
            return (X509Certificate)
                    CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(encoded));
        } catch (CertificateException e) {
            throw new IllegalArgumentException("cannot issue a certificate until " + notAfter, e);
        }
    }

    private byte[] name(String holder) {
        return der(
                SEQUENCE,
                der(SET, der(SEQUENCE, ORGANIZATION, text(UTF8, organization))),
                der(SET, der(SEQUENCE, COMMON_NAME, text(UTF8, holder))));
    }

    private static byte[] text(int tag, String text) {
        return der(tag, text.getBytes(StandardCharsets.UTF_8));
    }

    private static byte[] der(int tag, byte[]... parts) {
        int length = 0;
        for (byte[] part : parts) length += part.length;
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (length > 0x7f) out.write(length > 0xff ? 0x82 : 0x81); // how many bytes the length has
        if (length > 0xff) out.write(length >> 8);
        out.write(length);
        for (byte[] part : parts) out.writeBytes(part);
        return out.toByteArray();
    }
}
