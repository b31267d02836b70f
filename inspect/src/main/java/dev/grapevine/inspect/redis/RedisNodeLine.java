package dev.grapevine.inspect.redis;

import dev.grapevine.redis.engine.Slots;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A line of {@code CLUSTER NODES}.
 *
 * @param host the IP address for clients, in brackets if it is IPv6
 * @param port the client port; 0 if there is none, or it is unknown
 * @param hostname the announced host name; empty if there is none
 * @param master the id of a replica's master, or {@code -}
 * @param isConnected whether the responding server has a bus connection to this node
 * @param migrations its open slots; only the node itself lists them
 */
record RedisNodeLine(
        String id,
        String host,
        int port,
        int busPort,
        String hostname,
        List<String> flags,
        String master,
        long epoch,
        boolean isConnected,
        BitSet slots,
        List<Migration> migrations) {
    private static final int FIELDS = 8;
    private static final Pattern ADDRESS = Pattern.compile("([^@,]*):(\\d{1,5})(?:@(\\d{1,5}))?(?:,([^,]*).*)?");
    private static final Pattern MIGRATION = Pattern.compile("\\[(\\d{1,5})-([<>])-(\\w+)]");

    /** An open slot: one that is migrating to the node with the id {@code peer}, or being imported from it. */
    record Migration(int slot, boolean isOutgoing, String peer) {}

    /**
     * Parses a line.
     *
     * @param respondingHost stands in for the address of a server that does not know its own
     * @throws IllegalArgumentException if the line is invalid
     */
    static RedisNodeLine parse(String text, String respondingHost) {
        String[] fields = text.split(" ");
        Matcher address = ADDRESS.matcher(fields.length < FIELDS ? "" : fields[1]);
        if (!address.matches()) throw new IllegalArgumentException("invalid CLUSTER NODES line: " + text);
        List<String> ranges = Arrays.asList(fields).subList(FIELDS, fields.length);
        BitSet slots = new BitSet();
        List<Migration> migrations = new ArrayList<>();
        for (String range : ranges) {
            Matcher open = MIGRATION.matcher(range);
            if (open.matches())
                migrations.add(new Migration(
                        Integer.parseInt(open.group(1)), open.group(2).equals(">"), open.group(3)));
            else Slots.add(range, slots);
        }
        String ip = address.group(1);
        return new RedisNodeLine(
                fields[0],
                ip.isEmpty() ? respondingHost : ip.contains(":") ? "[" + ip + "]" : ip,
                Integer.parseInt(address.group(2)),
                address.group(3) == null ? 0 : Integer.parseInt(address.group(3)),
                address.group(4) == null ? "" : address.group(4),
                List.of(fields[2].split(",")),
                fields[3],
                Long.parseLong(fields[6]),
                fields[7].equals("connected"),
                slots,
                migrations);
    }

    boolean is(String flag) {
        return flags.contains(flag);
    }

    /** Returns whether this is an observer: a replica of no master, with a bus port but no client port. */
    boolean isObserver() {
        return port == 0 && busPort != 0 && is("slave") && master.equals("-");
    }

    String status() {
        if (is("fail")) return "failed";
        if (is("fail?")) return "suspect";
        return is("noaddr") ? "unknown" : "alive";
    }

    /** Returns the client address, an observer's bus address, or the id if the address is unknown. */
    String name() {
        if (port != 0) return host + ":" + port;
        return busPort == 0 ? id : host + ":0@" + busPort;
    }

    /** Formats slots as {@code 0-5460,7000}. */
    static String ranges(BitSet slots) {
        return Slots.text(slots).replace(' ', ',');
    }
}
