package dev.grapevine.agent.dns;

import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;

/** The records that answer a question, before they are fitted into a message. */
final class Answer {
    private static final int MIN_RECORD_BYTES = 12;

    private final List<Record> aliases = new ArrayList<>(); // a CNAME chain, in order
    private final Set<Record> records = new LinkedHashSet<>();
    private final Map<Name, Set<Record>> additional = new LinkedHashMap<>();

    void addAlias(Record cname) {
        aliases.add(cname);
    }

    void add(Record record) {
        records.add(record);
    }

    /** Adds an address of an SRV or NS target. */
    void addAdditional(Record address) {
        additional
                .computeIfAbsent(address.getName(), name -> new LinkedHashSet<>())
                .add(address);
    }

    boolean isEmpty() {
        return aliases.isEmpty() && records.isEmpty();
    }

    /**
     * Adds the records in random order. If they do not fit, it omits the additional section, and then sets the TC flag
     * and omits records. Some clients take a truncated answer for the whole set, so the same seed always gets the same
     * subset.
     */
    void writeTo(Message response, int maxBytes, long seed) {
        for (Record alias : aliases) response.addRecord(alias, Section.ANSWER);
        List<Record> kept = new ArrayList<>(records);
        boolean hasAdditional = kept.size() <= maxBytes / MIN_RECORD_BYTES && size(response, kept, true) <= maxBytes;
        if (!hasAdditional) kept = fitting(response, maxBytes, seed);
        if (kept.size() < records.size()) response.getHeader().setFlag(Flags.TC);
        Collections.shuffle(kept);
        add(response, kept, hasAdditional);
    }

    private List<Record> fitting(Message response, int maxBytes, long seed) {
        Map<Record, Long> rank = new HashMap<>();
        for (Record record : records) rank.put(record, Hash.join(seed, Hash.of(record.rdataToString())));
        List<Record> kept = records.stream()
                .sorted(Comparator.comparing(rank::get))
                .limit(maxBytes / MIN_RECORD_BYTES)
                .toList();
        for (int size; !kept.isEmpty() && (size = size(response, kept, false)) > maxBytes; )
            kept = kept.subList(0, (int) ((long) kept.size() * maxBytes / size));
        return new ArrayList<>(kept);
    }

    private int size(Message response, List<Record> kept, boolean withAdditional) {
        Message trial = response.clone();
        add(trial, kept, withAdditional);
        return trial.toWire().length;
    }

    private void add(Message response, List<Record> kept, boolean withAdditional) {
        for (Record record : kept) response.addRecord(record, Section.ANSWER);
        if (!withAdditional) return;
        for (Set<Record> addresses : additional.values())
            for (Record address : addresses) response.addRecord(address, Section.ADDITIONAL);
    }
}
