package dev.grapevine.spring;

import dev.grapevine.TlsOptions;
import dev.grapevine.TlsProvider;
import java.security.cert.X509Certificate;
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

    /** Returns the options for the bundle that the properties name; null if they name none. */
    static @Nullable TlsOptions options(ApplicationContext application) {
        String bundle = application.getBean(TlsProperties.class).bundle();
        if (bundle == null) return null;
        try {
            return TlsOptions.of(new BundleTlsProvider(application.getBean(SslBundles.class), bundle));
        } catch (RuntimeException e) {
            throw new InvalidPropertyException("grapevine.tls.bundle", e);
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
