package dev.grapevine.runtime;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.function.ToIntFunction;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Presents the key that a function chooses, with its chain as it is. The JDK's key managers need a key store, which refuses
 * a chain with two branches, and they choose by the name of the CA, which a new key does not change. An alias is an index.
 */
final class ChosenKeyManager extends X509ExtendedKeyManager {
    private final List<CertifiedKey> keys;
    private final ToIntFunction<SSLEngine> choice;

    /** @param choice returns the index of the key for a handshake; a socket gets the first */
    ChosenKeyManager(List<CertifiedKey> keys, ToIntFunction<SSLEngine> choice) {
        this.keys = keys;
        this.choice = choice;
    }

    private @Nullable String alias(int index, String... types) {
        String type = keys.get(index).chain().getFirst().getPublicKey().getAlgorithm();
        return Arrays.asList(types).contains(type) ? String.valueOf(index) : null;
    }

    @Override
    public @Nullable String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
        return alias(choice.applyAsInt(engine), types);
    }

    @Override
    public @Nullable String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) {
        return alias(choice.applyAsInt(engine), type);
    }

    @Override
    public @Nullable String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
        return alias(0, types);
    }

    @Override
    public @Nullable String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
        return alias(0, type);
    }

    @Override
    public String @Nullable [] getClientAliases(String type, Principal[] issuers) {
        return getServerAliases(type, issuers);
    }

    @Override
    public String @Nullable [] getServerAliases(String type, Principal[] issuers) {
        String alias = alias(0, type);
        return alias == null ? null : new String[] {alias};
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return keys.get(Integer.parseInt(alias)).chain().toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return keys.get(Integer.parseInt(alias)).key();
    }
}
