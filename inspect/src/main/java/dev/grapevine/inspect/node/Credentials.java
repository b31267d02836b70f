package dev.grapevine.inspect.node;

import dev.grapevine.runtime.TlsCredentials;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What admits a client to a cluster. Both methods are called for each connection, so that a client that runs for long
 * follows a rotation. They throw an {@link IllegalArgumentException} if a key or a certificate cannot be used.
 */
public interface Credentials {
    /** The environment variable in which a user gives the cluster's key. */
    String KEY_VARIABLE = "GRAPEVINE_KEY";

    /** Returns the cluster's keys, the primary one first; none for a cluster that is not encrypted with a key. */
    List<byte[]> keys() throws IOException;

    /** Returns the certificate for mutual TLS; null for a cluster without TLS. */
    @Nullable
    TlsCredentials tls();
}
