package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the members of a {@link MemberTable} by address. Several may share one, since addresses are reused. It also
 * remembers who had the addresses that have left the table, because protocols may still send there for a while.
 */
final class AddressIndex {
    private static final int MAX_FORMER = 1_024;
    private static final int[] STALE = {};

    private final MemberTable table;
    private final LinkedHashMap<Address, Integer> formerNameTags = new LinkedHashMap<>();
    private int[] slots = STALE; // row + 1 by hash slot; 0 is empty. Rebuilt on demand.
    private int entries;

    AddressIndex(MemberTable table) {
        this.table = table;
    }

    /** Indexes a row that is new or has new addresses. Its old entries stay until the next rebuild; lookups skip them. */
    void onAdded(int row) {
        if (2 * (entries + 2) > slots.length) slots = STALE;
        else link(row);
    }

    /** Handles a member that was removed, or whose addresses have changed. */
    void onGone(Member member) {
        formerNameTags.putLast(member.address(), MemberHashes.nameTag(member));
        if (formerNameTags.size() > MAX_FORMER) formerNameTags.pollFirstEntry();
    }

    /** Forgets that this member has had its address. */
    void forget(Member member) {
        formerNameTags.remove(member.address(), MemberHashes.nameTag(member));
    }

    /** Returns the member with this address: of several, the one that {@link #isLikelierOwner} puts first. */
    @Nullable
    Member memberAt(Address address) {
        if (slots.length == 0) rebuild();
        int best = -1;
        int mask = slots.length - 1;
        for (int i = slot(address); slots[i] != 0; i = i + 1 & mask) {
            int row = slots[i] - 1;
            if (row >= table.size() || !table.member(row).hasAddress(address)) continue;
            if (best < 0 || isLikelierOwner(row, best)) best = row;
        }
        return best < 0 ? null : table.member(best);
    }

    /**
     * Prefers the healthier member, and then the one that started last. But clock skew can make a replaced member look like the
     * later one, and only the preferred one can receive anything. So those that are not alive take turns: each has the address from when
     * this node has last probed it or seen its status change.
     */
    private boolean isLikelierOwner(int row, int otherRow) {
        Member member = table.member(row);
        Member other = table.member(otherRow);
        if (member.isLive() != other.isLive()) return member.isLive();
        if ((member.status() == Status.ALIVE) != (other.status() == Status.ALIVE))
            return member.status() == Status.ALIVE;
        int byTurn = member.status() == Status.ALIVE ? 0 : Long.compare(turnNanos(row), turnNanos(otherRow));
        return byTurn == 0 ? member.generation() > other.generation() : byTurn > 0;
    }

    private long turnNanos(int row) {
        return Math.max(table.probedNanos(row), table.provenance(row).atNanos());
    }

    /** Returns whether a live member has this address. */
    boolean isLive(Address address) {
        return memberAt(address) instanceof Member member && member.isLive();
    }

    /** Returns the failed members with this main address. */
    List<MemberState> failedAt(Address address) {
        if (slots.length == 0) rebuild();
        List<MemberState> failed = new ArrayList<>(0);
        for (int i = slot(address); slots[i] != 0; i = i + 1 & slots.length - 1) {
            int row = slots[i] - 1;
            if (row >= table.size() || table.member(row).status() != Status.FAILED) continue;
            if (table.member(row).address().equals(address) && !failed.contains(table.state(row)))
                failed.add(table.state(row));
        }
        return failed;
    }

    /** Returns the {@link dev.grapevine.protocol.MemberHashes#nameTag} of the member that has or last had this address; 0 if that is not known. */
    int nameTagAt(Address address) {
        Member member = memberAt(address);
        return member == null ? formerNameTags.getOrDefault(address, 0) : MemberHashes.nameTag(member);
    }

    private void rebuild() {
        int addresses = table.size();
        for (int row = 0; row < table.size(); row++) if (table.member(row).alternateAddress() != null) addresses++;
        slots = new int[4 * Integer.highestOneBit(addresses + addresses / 8 + 2)];
        entries = 0;
        for (int row = 0; row < table.size(); row++) link(row);
    }

    private void link(int row) {
        link(row, table.member(row).address());
        Address alternate = table.member(row).alternateAddress();
        if (alternate != null) link(row, alternate);
    }

    private void link(int row, Address address) {
        int i = slot(address);
        while (slots[i] != 0) i = i + 1 & slots.length - 1;
        slots[i] = row + 1;
        entries++;
    }

    private int slot(Address address) {
        return (int) Hash.mix(address.hashCode()) & slots.length - 1;
    }
}
