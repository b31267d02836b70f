package dev.grapevine.agent.dns;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.util.Arrays;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Section;

/**
 * Response rate limiting against DNS amplification attacks with spoofed source addresses. Each network has a budget per
 * second for responses that are longer than their queries. Beyond it, responses are empty with the TC flag set, so that
 * real clients retry over TCP. Loopback is not limited.
 */
final class ResponseRateLimiter {
    static final int MAX_BYTES_PER_SECOND = 1_000_000; // per network

    private final int[] sentBytes = new int[4_096]; // indexed by a hash of the network; collisions share a budget
    private long currentSecond;

    /** Returns the response, or a truncated one if the client's network is over its budget. */
    synchronized byte[] limit(InetAddress client, int queryBytes, byte[] response, long nowNanos) {
        if (client.isLoopbackAddress() || response.length <= queryBytes) return response;
        long now = nowNanos / 1_000_000_000;
        if (now != currentSecond) Arrays.fill(sentBytes, 0);
        currentSecond = now;
        byte[] ip = client.getAddress();
        int network = Arrays.hashCode(Arrays.copyOf(ip, ip.length == 4 ? 3 : 7)); // a /24 or /56
        int slot = (network * 0x9E3779B9) >>> 20;
        if (sentBytes[slot] + response.length > MAX_BYTES_PER_SECOND) return truncated(response);
        sentBytes[slot] += response.length;
        return response;
    }

    private static byte[] truncated(byte[] response) {
        try {
            Message message = new Message(response);
            for (int section : new int[] {Section.ANSWER, Section.AUTHORITY, Section.ADDITIONAL})
                message.removeAllRecords(section);
            message.getHeader().setFlag(Flags.TC);
            return message.toWire();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // we encoded it ourselves
        }
    }
}
