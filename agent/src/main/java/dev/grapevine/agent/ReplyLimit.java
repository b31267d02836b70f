package dev.grapevine.agent;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.util.Arrays;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Section;

/**
 * Keeps strangers from flooding others by questions with a forged address. Each network gets a limited number of bytes a
 * second that are longer than their questions. Beyond that, answers only say "ask again by TCP", where nobody can forge an
 * address. Programs on this computer have no limit.
 */
final class ReplyLimit {
    static final int MOST_BYTES = 1_000_000; // a second, to one network

    private final int[] sent = new int[4_096]; // by a hash of the network: two may share a place
    private long second;

    /** The answer, or a short one. */
    byte[] limited(InetAddress to, int askedBytes, byte[] answer, long nowNanos) {
        if (to.isLoopbackAddress() || answer.length <= askedBytes) return answer;
        long now = nowNanos / 1_000_000_000;
        if (now != second) Arrays.fill(sent, 0);
        second = now;
        byte[] ip = to.getAddress();
        int network = Arrays.hashCode(Arrays.copyOf(ip, ip.length == 4 ? 3 : 7)); // a /24 or /56
        int place = (network * 0x9E3779B9) >>> 20;
        if (sent[place] + answer.length > MOST_BYTES) return shortened(answer);
        sent[place] += answer.length;
        return answer;
    }

    private static byte[] shortened(byte[] answer) {
        try {
            Message brief = new Message(answer);
            for (int section : new int[] {Section.ANSWER, Section.AUTHORITY, Section.ADDITIONAL})
                brief.removeAllRecords(section);
            brief.getHeader().setFlag(Flags.TC);
            return brief.toWire();
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible); // this agent has just written it
        }
    }
}
