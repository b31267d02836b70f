package dev.grapevine.ring;

import dev.grapevine.core.RingMembership;
import dev.grapevine.internal.Interner;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.ring.OwnerTable.Participant;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The members that take part in one ring, according to a member list. Immutable. */
public final class RingMembers {
    static final RingMembers NONE = new RingMembers(List.of(), List.of());

    private static final String WEIGHT_TAG = "weight";

    private static final Pattern WEIGHT_PATTERN = Pattern.compile("[0-9]{1,9}");
    private static final int MAX_LISTED_NAMES = 10;

    /**
     * A live member and its entry for this ring, with what follows from them so that it is derived only once.
     *
     * @param hash of the process and its weight
     */
    record Live(String name, Member member, OpenRing ring, Participant participant, long hash, boolean hasValidWeight) {
        static Live of(Member member, OpenRing ring, Interner interner) {
            return new Live(
                    member.name(),
                    member,
                    ring,
                    interner.intern(new Participant(member.name(), ring.weight(), zone(member))),
                    Hash.join(MemberHashes.identityTag(member), ring.weight()),
                    weightError(member.tags()).isEmpty());
        }
    }

    private final List<Live> live;
    private final List<String> failed;
    private long hash;
    private long versionHash;
    private int expected;
    private int lowestExpected = Integer.MAX_VALUE;
    private boolean hasValidWeights = true;

    private RingMembers(List<Live> live, List<String> failed) {
        this.live = live;
        this.failed = failed;
        for (Live entry : live) {
            hash = Hash.join(hash, entry.hash);
            versionHash = Hash.join(versionHash, entry.hash + entry.member.incarnation());
            expected = Math.max(expected, entry.ring.expected());
            lowestExpected = Math.min(lowestExpected, entry.ring.expected());
            hasValidWeights &= entry.hasValidWeight;
        }
    }

    /** Selects the ring's members from a member list in any order. */
    public static RingMembers of(long ringId, List<Member> members) {
        SortedMap<String, Member> byName = new TreeMap<>();
        for (Member member : members) byName.put(member.name(), member);
        return NONE.with(ringId, byName.keySet(), byName::get, Interner.NONE);
    }

    /**
     * Returns these members with some of them read again.
     *
     * @param changed names in ascending order
     * @param lookup returns null for a member that is no longer listed
     */
    RingMembers with(
            long ringId, Collection<String> changed, Function<String, @Nullable Member> lookup, Interner interner) {
        List<Live> nextLive = new ArrayList<>(live.size() + changed.size());
        List<String> newlyFailed = new ArrayList<>();
        int copied = 0;
        for (String name : changed) {
            int index = indexOf(name);
            nextLive.addAll(live.subList(copied, index < 0 ? -index - 1 : index));
            copied = index < 0 ? -index - 1 : index + 1;
            Member member = lookup.apply(name);
            OpenRing ring = member == null ? null : find(member, ringId);
            if (member == null || ring == null) continue;
            if (member.isLive()) nextLive.add(interner.intern(Live.of(member, ring, interner)));
            else if (member.status() == Status.FAILED) newlyFailed.add(name);
        }
        nextLive.addAll(live.subList(copied, live.size()));
        List<String> nextFailed = new ArrayList<>(failed);
        for (String name : changed) {
            int index = Collections.binarySearch(nextFailed, name);
            if (index >= 0) nextFailed.remove(index);
        }
        for (String name : newlyFailed) nextFailed.add(-Collections.binarySearch(nextFailed, name) - 1, name);
        return new RingMembers(nextLive, nextFailed);
    }

    /** Searches the live members, with the result of {@link java.util.Collections#binarySearch}. */
    int indexOf(String name) {
        int low = 0;
        for (int high = live.size() - 1; low <= high; ) {
            int middle = low + high >>> 1;
            int order = live.get(middle).name.compareTo(name);
            if (order == 0) return middle;
            if (order < 0) low = middle + 1;
            else high = middle - 1;
        }
        return -low - 1;
    }

    /** Returns the live member with this name; null if there is none. */
    @Nullable
    Live live(String name) {
        int index = indexOf(name);
        return index < 0 ? null : live.get(index);
    }

    /** Returns whether each of these live members is among those, in the same process, incarnation and weight. */
    boolean isSubsetOf(RingMembers others) {
        int at = 0;
        for (Live other : others.live) {
            if (at == live.size()) break;
            Live next = live.get(at);
            if (next.hash == other.hash && next.member.incarnation() == other.member.incarnation()) at++;
        }
        return at == live.size();
    }

    /** Returns the id of the ring with this name. */
    public static long idOf(String ring) {
        return Hash.of(ring) >>> 16;
    }

    static @Nullable OpenRing find(Member member, long ringId) {
        for (RingMembership entry : member.rings())
            if (entry instanceof OpenRing ring && ring.id() == ringId) return ring;
        return null;
    }

    /** Returns the live members, sorted by name. */
    List<Live> live() {
        return live;
    }

    /** Returns a random live member other than this node; null if there is none. */
    @Nullable
    Live randomPeer(RingContext context) {
        if (live.isEmpty()) return null;
        int index = context.random().nextInt(live.size());
        if (live.get(index).name().equals(context.selfName())) index = (index + 1) % live.size();
        return live.get(index).name().equals(context.selfName()) ? null : live.get(index);
    }

    /** Returns the names of the failed members, sorted. */
    List<String> failed() {
        return failed;
    }

    /** Returns a hash of the live processes and their weights. */
    long hash() {
        return hash;
    }

    /** Like {@link #hash}, but with incarnations, so that it does not recur when a member goes back to an earlier weight. */
    long versionHash() {
        return versionHash;
    }

    /** Returns the highest expected size that a live member has set; 0 if none has a quorum. */
    int expected() {
        return expected;
    }

    /** Returns the owners that follow from the member list alone. With a quorum, the voters have the last word. */
    public OwnerTable owners(OwnerTable previous) {
        List<Participant> participants = new ArrayList<>(live.size());
        for (Live entry : live)
            if (entry.ring.weight() > 0 && (expected == 0 || entry.ring.expected() > 0))
                participants.add(entry.participant);
        return previous.with(participants);
    }

    /** Returns the owners as they would be if the failed members of this list were back. */
    public static OwnerTable ownersIncludingFailed(long ringId, List<Member> members) {
        List<Member> revived = members.stream()
                .map(member -> member.status() == Status.FAILED
                        ? member.withStatus(Status.ALIVE, member.incarnation())
                        : member)
                .toList();
        return of(ringId, revived).owners(OwnerTable.EMPTY);
    }

    /**
     * Returns what is wrong with the settings, seen from a node that expects this size; null if nothing is.
     *
     * @param needsSize false if any size above 0 will do
     */
    @Nullable
    String misconfiguration(int ownExpected, boolean needsSize) {
        boolean allAgree = expected == ownExpected && lowestExpected == ownExpected && hasValidWeights;
        for (Live entry : allAgree ? List.<Live>of() : live) {
            if (entry.ring.expected() != ownExpected && (needsSize || entry.ring.expected() == 0))
                return "is " + describe(ownExpected) + " here, but " + describe(entry.ring.expected()) + " at "
                        + entry.name()
                        + ": set the same number of expected members everywhere, or keys can get two owners in a partition";
            Optional<String> error = weightError(entry.member.tags());
            if (error.isPresent())
                return "gives " + entry.name() + " the weight " + entry.ring.weight() + ": " + error.get();
        }
        return null;
    }

    private static String describe(int expected) {
        return expected == 0 ? "not exclusive" : "exclusive(" + expected + ")";
    }

    /** Lists names for a message. */
    static String list(Collection<String> names) {
        String first = String.join(", ", names.stream().limit(MAX_LISTED_NAMES).toList());
        return names.size() <= MAX_LISTED_NAMES ? first : first + " and " + (names.size() - MAX_LISTED_NAMES) + " more";
    }

    static String zone(@Nullable Member member) {
        return member == null ? "" : member.zone();
    }

    /** Returns the weight that a member's tags ask for; an invalid one counts as 1. */
    static int weight(Member member) {
        String text = member.tags().asMap().get(WEIGHT_TAG);
        return text == null || weightError(member.tags()).isPresent() ? 1 : Integer.parseInt(text);
    }

    /** Validates the weight tag. Returns the error message; empty if it is valid. */
    public static Optional<String> weightError(Tags tags) {
        String text = tags.asMap().get(WEIGHT_TAG);
        if (text == null || WEIGHT_PATTERN.matcher(text).matches() && Integer.parseInt(text) <= OpenRing.MAX_WEIGHT)
            return Optional.empty();
        return Optional.of("tag weight must be an integer from 0 to " + OpenRing.MAX_WEIGHT + ": \"" + text + "\"");
    }
}
