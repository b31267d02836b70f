package dev.grapevine.node.management;

import dev.grapevine.management.Key;
import dev.grapevine.management.KeysReport;
import dev.grapevine.management.ManagementException;
import dev.grapevine.node.keys.LocalKeyring;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.stack.NodeSettings;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import javax.crypto.Cipher;
import javax.crypto.spec.SecretKeySpec;

/** This node's part in a key rotation. */
record KeyRotation(MemberList memberList, LocalKeyring keyring, NodeSettings settings) {
    /** A node that accepts plaintext must neither send keys nor take them from peers. */
    void checkEncrypted() {
        if (settings.keys() == null) throw ManagementException.refused(memberList.self() + " has no encryption key");
        if (settings.transport().acceptsPlaintext(true))
            throw ManagementException.refused(
                    memberList.self() + " accepts plaintext: keys are managed only with encryption-mode = require");
    }

    private List<Key> keys() {
        checkEncrypted();
        return keyring.keys().stream().map(Key::of).toList();
    }

    KeysReport.MemberKeys describe() {
        return new KeysReport.MemberKeys(
                memberList.self(),
                keys().stream().map(Key::fingerprint).toList(),
                Objects.requireNonNull(settings.keys()).encoded().stream()
                        .map(key -> Key.of(key).fingerprint())
                        .toList(),
                keyring.isPersistent());
    }

    /** Wraps a key with each installed one (RFC 3394), by fingerprint. Otherwise a recording of this node's requests would hold it. */
    Map<String, String> wrap(Key key) {
        Map<String, String> wrapped = new TreeMap<>();
        for (Key own : keys())
            wrapped.put(
                    own.fingerprint(),
                    Base64.getEncoder().encodeToString(keyWrap(Cipher.ENCRYPT_MODE, own, key.bytes())));
        return wrapped;
    }

    private static byte[] keyWrap(int mode, Key key, byte[] input) {
        try {
            Cipher cipher = Cipher.getInstance("AES/KW/NoPadding");
            cipher.init(mode, new SecretKeySpec(key.bytes(), "AES"));
            return cipher.doFinal(input);
        } catch (GeneralSecurityException e) {
            throw ManagementException.refused("key wrapping failed: " + e.getMessage());
        }
    }

    synchronized void install(Map<String, String> wrapped) {
        Key shared = keys().stream()
                .filter(own -> wrapped.containsKey(own.fingerprint()))
                .findFirst()
                .orElseThrow(() -> ManagementException.refused("shares no key with the sender"));
        Key key = Key.of(keyWrap(
                Cipher.DECRYPT_MODE,
                shared,
                Base64.getDecoder().decode(wrapped.getOrDefault(shared.fingerprint(), ""))));
        if (!find(key.fingerprint()).orElse(key).equals(key))
            throw ManagementException.refused("another key has this fingerprint: generate a new one");
        keyring.install(key.bytes()).join();
    }

    synchronized void use(String fingerprint) {
        Key key = find(fingerprint).orElseThrow(() -> ManagementException.refused("the key is not installed"));
        keyring.use(key.bytes()).join();
    }

    synchronized void remove(String fingerprint) {
        find(fingerprint).ifPresent(key -> keyring.remove(key.bytes()).join());
    }

    private Optional<Key> find(String fingerprint) {
        return keys().stream()
                .filter(key -> key.fingerprint().equals(fingerprint))
                .findFirst();
    }
}
