package dev.grapevine.seeds;

/** What the providers have in common. */
final class Seeds {

    private Seeds() {}

    static String hostAndPort(String host, int port) {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }
}
