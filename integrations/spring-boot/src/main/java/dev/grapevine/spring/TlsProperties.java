package dev.grapevine.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * Mutual TLS between nodes; see {@link dev.grapevine.TlsOptions}.
 *
 * @param bundle name of the SSL bundle with this node's certificate and the trusted CAs
 */
@ConfigurationProperties("grapevine.tls")
public record TlsProperties(@Nullable String bundle) {}
