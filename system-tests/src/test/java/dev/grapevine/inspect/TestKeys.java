package dev.grapevine.inspect;

import java.nio.file.Path;
import java.security.KeyStore;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * A key with a self-signed certificate, used by both sides of a connection.
 *
 * @param file a PKCS12 file with the key {@code a}, its certificate as a trusted entry, and the password {@code secret}
 */
public record TestKeys(Path file, KeyStore store, SSLContext context) {
    public static final String PASSWORD = "secret";

    public static TestKeys in(Path folder) throws Exception {
        Path file = folder.resolve("keys");
        Process keytool = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "keytool")
                                .toString(),
                        "-genkeypair",
                        "-alias",
                        "a",
                        "-dname",
                        "CN=a",
                        "-ext",
                        "SAN=ip:127.0.0.1",
                        "-keyalg",
                        "EC",
                        "-groupname",
                        "secp256r1",
                        "-storetype",
                        "PKCS12",
                        "-keystore",
                        file.toString(),
                        "-storepass",
                        PASSWORD)
                .start();
        if (keytool.waitFor() != 0) throw new AssertionError("keytool failed");
        char[] password = PASSWORD.toCharArray();
        KeyStore store = KeyStore.getInstance(file.toFile(), password);
        store.setCertificateEntry("trusted", store.getCertificate("a"));
        try (var to = java.nio.file.Files.newOutputStream(file)) {
            store.store(to, password);
        }
        KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("PKIX");
        keyManagers.init(store, password);
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keyManagers.getKeyManagers(), trust.getTrustManagers(), null);
        return new TestKeys(file, store, context);
    }
}
