package dev.grapevine.runtime;

import dev.grapevine.transport.engine.Refusal;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** What is wrong with the other side of a failed handshake. The JDK tells most cases apart only in its messages. */
enum TlsFault {
    EXPIRED(Refusal.EXPIRED.predicate()),
    NOT_YET_VALID("has a certificate that is not valid yet: check the clocks"),
    USAGE(
            "has a certificate that is not for both clients and servers: issue one with the extended key usages clientAuth and serverAuth"),
    UNTRUSTED("has no certificate from a trusted CA: issue one, with its intermediates, or trust its CA"),
    NO_TLS("does not speak TLS: give it a certificate, or move to TLS in stages with the encryption mode");

    private final String predicate;

    TlsFault(String predicate) {
        this.predicate = predicate;
    }

    /** Returns the rest of a sentence about the other side, with the remedy. */
    static String describe(Throwable failure) {
        TlsFault fault = of(failure);
        return fault != null
                ? fault.predicate
                : "failed in TLS (" + failure.getMessage() + "): check that it has TLS 1.3, a certificate and its key";
    }

    private static @Nullable TlsFault of(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateExpiredException) return EXPIRED;
            if (cause instanceof CertificateNotYetValidException) return NOT_YET_VALID;
        }
        String message = String.valueOf(failure.getMessage()).toLowerCase(Locale.ROOT);
        if (message.contains("extended key usage")) return USAGE;
        if (message.contains("pkix path") || message.contains("empty client certificate")) return UNTRUSTED;
        return message.contains("unrecognized") ? NO_TLS : null;
    }
}
