package dev.grapevine.ring;

import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What the arbiter stores for one ring, as a line that an operator can read.
 *
 * @param term the {@link Configuration#firstEpoch} of the only configurations that may grant leases; 0 for none
 * @param epoch a member that had an entry in this epoch or later may take over on its own
 * @param leaseTime the longest that is in use
 * @param isChallenged whether somebody is waiting to take over
 * @param voters who may be running without the arbiter; empty if the ring cannot
 * @param nonce makes each write a new value
 */
record ArbiterRecord(
        long term, long epoch, LeaseTime leaseTime, boolean isChallenged, List<Address> voters, long nonce) {
    /** Stands for a record that does not exist. */
    static final ArbiterRecord NONE = new ArbiterRecord(0, 0, new LeaseTime(LeaseTime.MIN_MILLIS), false, List.of(), 0);

    private static final Pattern FORMAT =
            Pattern.compile("term=([0-9]{1,18}) epoch=([0-9]{1,18}) leaseMillis=([0-9]{4,6}) challenged=(true|false)"
                    + " voters=([^ ]{0,1500}) nonce=([0-9a-f]{1,16})( .*)?");

    /** Returns null if the text is no record. Later versions may append fields. */
    static @Nullable ArbiterRecord parse(String text) {
        Matcher fields = FORMAT.matcher(text);
        if (!fields.matches()) return null;
        List<Address> voters = new ArrayList<>();
        for (String voter : fields.group(5).split(",", -1)) {
            Address address = Address.parse(voter, 0);
            if (address != null) voters.add(address);
            else if (!voter.isEmpty()) return null;
        }
        return new ArbiterRecord(
                Long.parseLong(fields.group(1)),
                Long.parseLong(fields.group(2)),
                new LeaseTime(Integer.parseInt(fields.group(3))),
                Boolean.parseBoolean(fields.group(4)),
                voters,
                Long.parseUnsignedLong(fields.group(6), 16));
    }

    ArbiterRecord withChallenge(boolean challenged, long nextNonce) {
        return new ArbiterRecord(term, epoch, leaseTime, challenged, voters, nextNonce);
    }

    String format() {
        return "term=" + term + " epoch=" + epoch + " leaseMillis=" + leaseTime.millis() + " challenged=" + isChallenged
                + " voters="
                + String.join(",", voters.stream().map(Address::toString).toList()) + " nonce="
                + Long.toHexString(nonce);
    }
}
