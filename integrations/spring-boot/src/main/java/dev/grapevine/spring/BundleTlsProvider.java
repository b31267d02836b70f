package dev.grapevine.spring;

import dev.grapevine.TlsOptions;
import dev.grapevine.TlsProvider;
import dev.grapevine.runtime.CertifiedKey;
import dev.grapevine.runtime.PathContext;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundleKey;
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
        KeyStore store = bundle.getStores().getKeyStore();
        TrustManager[] trust = bundle.getManagers().getTrustManagers();
        if (store == null || trust.length != 1 || !(trust[0] instanceof X509ExtendedTrustManager manager))
            return bundle.createSslContext(); // the application has made this bundle of its own managers
        try {
            List<CertifiedKey> keys = keys(bundle, store);
            List<X509Certificate> authorities = List.of(manager.getAcceptedIssuers());
            CertifiedKey key = Stream.concat(
                            keys.stream().filter(each -> each.isIssuedUnder(authorities)), keys.stream())
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException(
                            "the keystore of the SSL bundle has no private key with a certificate for it"));
            return PathContext.of(key, manager);
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException("cannot read the key of the SSL bundle: " + e.getMessage(), e);
        }
    }

    private static List<CertifiedKey> keys(SslBundle bundle, KeyStore store) throws GeneralSecurityException {
        SslBundleKey named = bundle.getKey();
        named.assertContainsAlias(store);
        String password = named.getPassword() != null
                ? named.getPassword()
                : bundle.getStores().getKeyStorePassword();
        String only = named.getAlias();
        List<CertifiedKey> keys = new ArrayList<>();
        for (String alias : only == null || only.isEmpty() ? Collections.list(store.aliases()) : List.of(only))
            if (store.getKey(alias, password == null ? null : password.toCharArray()) instanceof PrivateKey key
                    && store.getCertificateChain(alias) instanceof Certificate[] chain)
                CertifiedKey.find(
                                key,
                                Stream.of(chain)
                                        .map(X509Certificate.class::cast)
                                        .toList())
                        .ifPresent(keys::add);
        return keys;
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
