package dev.grapevine.seeds;

/** What the providers have in common. */
final class Seeds {
    /** The most seeds that a provider returns. One live member suffices to join, and more would only load the registry. */
    static final int MAX = 100;

    private Seeds() {}

    static String hostAndPort(String host, int port) {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
