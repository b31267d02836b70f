package dev.grapevine.cli.doctor;

import dev.grapevine.cli.output.KeyOptions;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.inspect.node.ClientTransport;
import dev.grapevine.internal.Version;
import dev.grapevine.management.IdentityReport;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.time.Instant;
import java.util.Locale;

/** Judges cluster name, key and version. A packet's header is checked for version, cluster and key, in that order. */
record IdentityFindings(Contact contact, ClientTransport.Settings settings) {
    Finding cluster() {
        String name = "\"" + settings.cluster() + "\"";
        if (contact.wasRejectedFor(Reason.OTHER_CLUSTER))
            return Finding.failed(
                    "cluster",
                    "other-cluster",
                    "the member's cluster is not named " + name,
                    "Pass its name with --cluster, or correct the member's setting");
        boolean matches = contact.hasResponse()
                || contact.wasRejectedFor(Reason.ENCRYPTION_MISMATCH)
                || hasWrongKey()
                || hasValidHello();
        return matches ? Finding.ok("cluster", name) : Finding.unknown("cluster", "no member has answered");
    }

    private boolean hasValidHello() {
        return contact.tcp().hasBytes() && contact.tcp().rejection() == null;
    }

    private boolean hasWrongKey() {
        if (settings.keys() == null || contact.hasResponse()) return false;
        return contact.wasRejectedFor(Reason.UNKNOWN_KEY) || contact.wasRejectedFor(Reason.DECRYPTION_FAILED);
    }

    /** @param sentence a cause, a colon and a remedy */
    static Finding refused(String sentence, ClientTransport.Settings settings) {
        if (settings.tls() == null)
            return Finding.failed(
                    "tls", "tls-required", "the member requires TLS", "Pass --tls-ca, --tls-cert and --tls-key");
        int colon = sentence.lastIndexOf(": ");
        String remedy = Character.toUpperCase(sentence.charAt(colon + 2)) + sentence.substring(colon + 3);
        return Finding.failed("tls", "tls-refused", sentence.substring(0, colon), remedy);
    }

    Finding tls() {
        if (settings.tls() == null) {
            IdentityReport identity = contact.identity();
            return identity == null || identity.hasTls()
                    ? Finding.unknown("tls", "no certificate was given here")
                    : Finding.ok("tls", "none; the member has no certificate");
        }
        PeerIdentity certificate = contact.certificate();
        if (certificate == null) return Finding.unknown("tls", "no member of this cluster has responded");
        return Finding.ok(
                "tls",
                "the member is " + certificate.alternativeNames() + " until "
                        + Instant.ofEpochMilli(certificate.notAfterMillis()));
    }

    Finding key() {
        if (settings.tls() != null) return Finding.skipped("key", "TLS is used instead");
        String setKey = "Set " + KeyOptions.VARIABLE + " or --key-file to the cluster's key";
        if (contact.wasRejectedFor(Reason.ENCRYPTION_MISMATCH))
            return settings.keys() == null
                    ? Finding.failed("key", "key-missing", "the member requires encryption", setKey)
                    : Finding.failed(
                            "key",
                            "key-unexpected",
                            "the member has no key",
                            "Give it the cluster's key, or run without " + KeyOptions.VARIABLE + " and --key-file");
        if (hasWrongKey()) return Finding.failed("key", "wrong-key", "the member does not have this key", setKey);
        if (!contact.hasResponse()) return Finding.unknown("key", "no member of this cluster has responded");
        IdentityReport identity = contact.identity();
        if (identity == null) return Finding.ok("key", settings.keys() == null ? "plaintext is accepted" : "accepted");
        if (!identity.hasKey()) return Finding.ok("key", "none; the member is not encrypted");
        EncryptionMode mode = identity.encryption();
        String suffix = "; encryption-mode is " + mode.name().toLowerCase(Locale.ROOT);
        return settings.keys() == null
                ? Finding.unknown("key", "the member has one, but none was given here" + suffix)
                : Finding.ok("key", "accepted" + suffix);
    }

    Finding version() {
        IdentityReport identity = contact.identity();
        if (identity != null) {
            String own = Version.current();
            return Finding.ok(
                    "version",
                    identity.version() + (identity.version().equals(own) ? "" : "; compatible with this " + own));
        }
        if (contact.hasResponse()) return Finding.ok("version", "a compatible protocol");
        if (!contact.hasBytes()) return Finding.unknown("version", "no member has answered");
        if (contact.wasRejectedFor(Reason.OTHER_CLUSTER)
                || contact.wasRejectedFor(Reason.ENCRYPTION_MISMATCH)
                || hasWrongKey()) return Finding.ok("version", "a compatible protocol");
        if (contact.udp().rejection() != null || contact.tcp().rejection() != null)
            return Finding.failed(
                    "version",
                    "other-protocol",
                    "the process does not speak Grapevine's protocol, or another version of it",
                    "Use the member's gossip port, not its HTTP port, and a CLI of its version");
        return Finding.failed(
                "version",
                "no-response",
                "the process answers but has not responded to the request",
                "Check whether it is overloaded, and use a CLI of its version");
    }
}
