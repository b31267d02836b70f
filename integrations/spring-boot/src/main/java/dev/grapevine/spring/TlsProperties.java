package dev.grapevine.spring;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Mutual TLS between members; see {@link dev.grapevine.TlsOptions}.
 *
 * @param bundle name of the SSL bundle with this member's certificate and the trusted CAs
 * @param allow patterns of subject alternative names; empty admits all certificates of the CAs
 * @param deny patterns of subject alternative names that are refused
 * @param denyFile file with more of them, one per line, which is reloaded
 * @param memberName pattern that ties each member's name to its certificate
 */
@ConfigurationProperties("grapevine.tls")
public record TlsProperties(
        @Nullable String bundle,
        @DefaultValue List<String> allow,
        @DefaultValue List<String> deny,
        @Nullable Path denyFile,
        @Nullable String memberName) {}
