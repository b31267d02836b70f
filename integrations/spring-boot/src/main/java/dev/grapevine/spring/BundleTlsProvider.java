package dev.grapevine.spring;

import dev.grapevine.TlsOptions;
import dev.grapevine.TlsProvider;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationContext;

/** Follows an SSL bundle, which Spring replaces when its files change if it has {@code reload-on-update}. */
final class BundleTlsProvider implements TlsProvider {
    private volatile SslBundle latest;
    private SslBundle loaded;
    private SSLContext context;

    private BundleTlsProvider(SslBundles bundles, String name) {
        loaded = bundles.getBundle(name);
        latest = loaded;
        context = load(loaded);
        bundles.addBundleUpdateHandler(name, updated -> latest = updated);
    }

    /** Returns the options that the properties describe; null if none is set. */
    static @Nullable TlsOptions options(ApplicationContext application) {
        TlsProperties properties = application.getBean(TlsProperties.class);
        if (properties.equals(new TlsProperties(null, List.of(), List.of(), null, null))) return null;
        try {
            if (properties.bundle() == null) throw new IllegalArgumentException("needs grapevine.tls.bundle");
            TlsOptions options = TlsOptions.of(
                            new BundleTlsProvider(application.getBean(SslBundles.class), properties.bundle()))
                    .allow(properties.allow().toArray(String[]::new))
                    .deny(properties.deny().toArray(String[]::new));
            if (properties.denyFile() != null) options = options.denyFile(properties.denyFile());
            return properties.memberName() == null ? options : options.memberName(properties.memberName());
        } catch (RuntimeException e) {
            throw new InvalidPropertyException("grapevine.tls", e);
        }
    }

    private static SSLContext load(SslBundle bundle) {
        if (bundle.getStores().getKeyStore() != null && bundle.getStores().getTrustStore() == null)
            throw new IllegalArgumentException(
                    "the SSL bundle needs a truststore, or any public CA could admit members");
        return bundle.createSslContext();
    }

    @Override
    public SSLContext context() {
        SslBundle bundle = latest;
        if (!bundle.equals(loaded)) context = load(bundle);
        loaded = bundle;
        return context;
    }

    @Override
    public Set<X509Certificate> authorities() {
        return Stream.of(loaded.getManagers().getTrustManagers())
                .flatMap(manager -> manager instanceof X509TrustManager x509
                        ? Stream.of(x509.getAcceptedIssuers())
                        : Stream.empty())
                .collect(Collectors.toSet());
    }
}
