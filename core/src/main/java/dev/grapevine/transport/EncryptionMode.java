package dev.grapevine.transport;

/**
 * How a node that has a key treats plaintext. Nodes in adjacent stages understand each other, so rolling restarts through
 * no key, {@link #ACCEPT}, {@link #PREFER} and {@link #REQUIRE} switch encryption on, and in reverse order off.
 *
 * <p>For a node with TLS, read "TLS" for encryption and, if it has a key too, "the shared key" for plaintext: a node with
 * both never sends or accepts plaintext.
 */
public enum EncryptionMode {
    /** Sends plaintext, and accepts both. */
    ACCEPT,
    /** Encrypts what it sends, and accepts both. */
    PREFER,
    /** Encrypts what it sends, and rejects plaintext. Only this stage keeps out those without the key. */
    REQUIRE
}
