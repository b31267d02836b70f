package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.types.Bytes;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.random.RandomGenerator;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Encrypts and decrypts with a {@link Keyring}. The format is a version byte, a 12-byte nonce, the AES-GCM ciphertext
 * and a 16-byte tag. Version 0 first pads the plaintext to a multiple of 16 bytes (PKCS#7); version 1 does not. Source:
 * hashicorp/memberlist, security.go.
 */
public final class Encryptor {

    private static final int NONCE_BYTES = 12;
    private static final int TAG_BYTES = 16;
    private static final int BLOCK_BYTES = 16;

    private final Keyring keyring;
    private final RandomGenerator random;
    private final Cipher cipher;
    private final Map<Bytes, SecretKeySpec> specs = new LinkedHashMap<>();

    /**
     * Creates an encryptor for {@code keyring}, which may change later.
     *
     * @param random generates the nonces; encryptors that share a key must not share a seed
     */
    public Encryptor(Keyring keyring, RandomGenerator random) {
        this.keyring = keyring;
        this.random = random;
        try {
            this.cipher = Cipher.getInstance("AES/GCM/NoPadding");
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM is not available", e);
        }
    }

    public Keyring keyring() {
        return keyring;
    }

    public static int encryptedSize(int version, int plaintextSize) {
        int padding = version == 0 ? BLOCK_BYTES - plaintextSize % BLOCK_BYTES : 0;
        return 1 + NONCE_BYTES + plaintextSize + padding + TAG_BYTES;
    }

    /**
     * Encrypts with the primary key.
     *
     * @param version {@code 0} or {@code 1}
     * @throws IllegalStateException if the keyring is empty
     */
    public byte[] encrypt(int version, byte[] plaintext, byte[] aad) {
        byte[] nonce = new byte[NONCE_BYTES];
        random.nextBytes(nonce);
        return encrypt(version, plaintext, aad, nonce);
    }

    byte[] encrypt(int version, byte[] plaintext, byte[] aad, byte[] nonce) {
        if (keyring.isEmpty()) throw new IllegalStateException("no key to encrypt with");
        byte[] padded = plaintext;
        if (version == 0) {
            int padding = BLOCK_BYTES - plaintext.length % BLOCK_BYTES;
            padded = Arrays.copyOf(plaintext, plaintext.length + padding);
            Arrays.fill(padded, plaintext.length, padded.length, (byte) padding);
        }
        byte[] encrypted = new byte[1 + NONCE_BYTES + padded.length + TAG_BYTES];
        encrypted[0] = (byte) version;
        System.arraycopy(nonce, 0, encrypted, 1, NONCE_BYTES);
        try {
            cipher.init(Cipher.ENCRYPT_MODE, spec(keyring.get(0)), new GCMParameterSpec(8 * TAG_BYTES, nonce));
            cipher.updateAAD(aad);
            cipher.doFinal(padded, 0, padded.length, encrypted, 1 + NONCE_BYTES);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot encrypt", e);
        }
        return encrypted;
    }

    /**
     * Decrypts, trying each key in turn.
     *
     * @throws MalformedMessageException if no key matches or the format is invalid
     */
    public byte[] decrypt(byte[] in, int from, int count, byte[] aad) {
        if (count < 1) throw new MalformedMessageException("nothing to decrypt", 0);
        int version = in[from] & 0xFF;
        if (version > 1) throw new MalformedMessageException("unsupported encryption version " + version, 0);
        if (count < encryptedSize(version, 0)) throw new MalformedMessageException("too short to decrypt", count);
        GCMParameterSpec nonce = new GCMParameterSpec(8 * TAG_BYTES, in, from + 1, NONCE_BYTES);
        for (int i = 0; i < keyring.size(); i++) {
            try {
                cipher.init(Cipher.DECRYPT_MODE, spec(keyring.get(i)), nonce);
                cipher.updateAAD(aad);
                byte[] plaintext = cipher.doFinal(in, from + 1 + NONCE_BYTES, count - 1 - NONCE_BYTES);
                return version == 0 ? unpadded(plaintext) : plaintext;
            } catch (AEADBadTagException e) {
                continue; // try the next key
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("cannot decrypt", e);
            }
        }
        throw new MalformedMessageException("no installed keys could decrypt the message", 0);
    }

    private static byte[] unpadded(byte[] plaintext) {
        int padding = plaintext.length == 0 ? 0 : plaintext[plaintext.length - 1] & 0xFF;
        if (padding < 1 || padding > BLOCK_BYTES || padding > plaintext.length)
            throw new MalformedMessageException("bad padding", plaintext.length);
        return Arrays.copyOf(plaintext, plaintext.length - padding);
    }

    private SecretKeySpec spec(Bytes key) {
        if (specs.size() > 64) specs.clear(); // bound the cache across key rotations
        return specs.computeIfAbsent(key, bytes -> new SecretKeySpec(bytes.array(), "AES"));
    }
}
