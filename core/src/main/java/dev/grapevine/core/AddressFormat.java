package dev.grapevine.core;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses and formats {@link Address}es. The JDK's own parser belongs to its resolver, which core may not use. */
final class AddressFormat {
    private AddressFormat() {}

    static @Nullable Address parse(String text, int defaultPort) {
        if (text.startsWith("[")) {
            int end = text.indexOf(']');
            if (end < 0) return null;
            int port = end + 1 == text.length() ? defaultPort : port(text, end + 1);
            return port < 0 ? null : v6(text.substring(1, end), port);
        }
        int colon = text.indexOf(':');
        if (colon >= 0 && text.indexOf(':', colon + 1) >= 0) return v6(text, defaultPort);
        int port = colon < 0 ? defaultPort : port(text, colon);
        return port < 0 ? null : v4(colon < 0 ? text : text.substring(0, colon), port);
    }

    private static int port(String text, int colon) {
        if (text.charAt(colon) != ':') return -1;
        int value = number(text.substring(colon + 1), 10, 5);
        return value > 0xFFFF ? -1 : value;
    }

    private static @Nullable Address v4(String text, int port) {
        long bits = v4Bits(text);
        return bits < 0 ? null : Address.ipv4((int) bits, port);
    }

    private static long v4Bits(String text) {
        String[] parts = text.split("\\.", -1);
        if (parts.length != 4) return -1;
        long bits = 0;
        for (String part : parts) {
            int value = number(part, 10, 3);
            if (value < 0 || value > 255) return -1;
            bits = bits << 8 | value;
        }
        return bits;
    }

    private static @Nullable Address v6(String text, int port) {
        int gap = text.indexOf("::");
        ByteBuffer head = groups(gap < 0 ? text : text.substring(0, gap), gap < 0);
        ByteBuffer tail = groups(gap < 0 ? "" : text.substring(gap + 2), true);
        if (head == null || tail == null) return null;
        int zeros = 16 - head.remaining() - tail.remaining(); // bytes that the gap stands for
        if (gap < 0 ? zeros != 0 : zeros <= 0) return null;
        ByteBuffer ip = ByteBuffer.allocate(16).put(head).put(new byte[zeros]).put(tail);
        return Address.of(ip.array(), port);
    }

    /**
     * Parses colon-separated groups of 16 bits; null for an error. Only the end of an address may be dotted (RFC 4291
     * §2.2).
     */
    private static @Nullable ByteBuffer groups(String text, boolean atEnd) {
        String[] parts = text.isEmpty() ? new String[0] : text.split(":", -1);
        ByteBuffer bytes = ByteBuffer.allocate(2 * parts.length + 2);
        for (int i = 0; i < parts.length; i++) {
            boolean dotted = atEnd && i == parts.length - 1 && parts[i].indexOf('.') >= 0;
            long value = dotted ? v4Bits(parts[i]) : number(parts[i], 16, 4);
            if (value < 0) return null;
            if (dotted) bytes.putInt((int) value);
            else bytes.putShort((short) value);
        }
        return bytes.flip();
    }

    private static int number(String digits, int radix, int maxDigits) {
        if (digits.isEmpty() || digits.length() > maxDigits) return -1;
        int value = 0;
        for (int i = 0; i < digits.length(); i++) {
            int digit = digits.charAt(i) < 128 ? Character.digit(digits.charAt(i), radix) : -1;
            if (digit < 0) return -1;
            value = value * radix + digit;
        }
        return value;
    }

    static String host(Address address) {
        if (!address.v6()) {
            long bits = address.low();
            return (bits >>> 24) + "." + (bits >>> 16 & 255) + "." + (bits >>> 8 & 255) + "." + (bits & 255);
        }
        List<String> groups = new ArrayList<>();
        for (ByteBuffer ip = ByteBuffer.wrap(address.ip()); ip.hasRemaining(); )
            groups.add(Integer.toHexString(ip.getChar()));
        // RFC 5952 §4.2: shorten the longest run of at least two zero groups, and of equal runs the first.
        int gap = -1;
        int gapLength = 1;
        for (int i = 0; i < 8; i++) {
            int end = i;
            while (end < 8 && groups.get(end).equals("0")) end++;
            if (end - i > gapLength) {
                gap = i;
                gapLength = end - i;
            }
        }
        if (gap < 0) return String.join(":", groups);
        return String.join(":", groups.subList(0, gap)) + "::" + String.join(":", groups.subList(gap + gapLength, 8));
    }
}
