package dev.grapevine.runtime;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Shows other trust managers the {@link CertificatePath} in a peer's chain, and accepts what one of them accepts. The peer could
 * have sent just that path, so this admits nobody whom they would not.
 */
final class PathTrustManager extends X509ExtendedTrustManager {
    private interface Check {
        void run(X509ExtendedTrustManager manager, X509Certificate[] path) throws CertificateException;
    }

    private final List<X509ExtendedTrustManager> managers;

    /** @param managers at least one; the first one's refusal is reported */
    PathTrustManager(List<X509ExtendedTrustManager> managers) {
        this.managers = managers;
    }

    private void check(X509Certificate[] chain, Check check) throws CertificateException {
        CertificateException refusal = null;
        for (X509ExtendedTrustManager manager : managers) {
            try {
                Instant now = Instant.now();
                Optional<CertificatePath> path =
                        CertificatePath.find(List.of(chain), List.of(manager.getAcceptedIssuers()), now);
                check.run(
                        manager,
                        path.map(found -> found.certificates().toArray(X509Certificate[]::new))
                                .orElse(chain));
                // The manager may have stopped halfway, at a trusted intermediate CA that has expired.
                if (path.isPresent()) path.get().validate(now);
                return;
            } catch (CertificateException e) {
                if (refusal == null) refusal = e;
            }
        }
        throw refusal == null ? new CertificateException("no CA is trusted") : refusal;
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return managers.stream()
                .flatMap(manager -> Stream.of(manager.getAcceptedIssuers()))
                .toArray(X509Certificate[]::new);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        check(chain, (manager, path) -> manager.checkClientTrusted(path, type));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        check(chain, (manager, path) -> manager.checkClientTrusted(path, type, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        check(chain, (manager, path) -> manager.checkClientTrusted(path, type, engine));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        check(chain, (manager, path) -> manager.checkServerTrusted(path, type));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        check(chain, (manager, path) -> manager.checkServerTrusted(path, type, socket));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        check(chain, (manager, path) -> manager.checkServerTrusted(path, type, engine));
    }
}
