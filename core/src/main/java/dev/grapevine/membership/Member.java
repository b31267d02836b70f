package dev.grapevine.membership;

import dev.grapevine.core.Address;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.Wire;
import org.jspecify.annotations.Nullable;

/**
 * A member as a node knows it. {@code name} and {@code generation} identify the member; its address may change.
 *
 * @param name stable across restarts, unique in the cluster, 1 to {@link #MAX_NAME_BYTES} bytes of UTF-8
 * @param generation grows with every start of the process, {@code 0..MAX_GENERATION}; the wall clock in milliseconds
 *     will do
 * @param incarnation grows with every change that the member itself makes, refutations included, {@code
 *     0..MAX_INCARNATION}
 * @param address where it receives datagrams and streams
 * @param minProtocol oldest version of the native protocol it speaks, {@code 1..255}
 * @param maxProtocol newest version it speaks, {@code minProtocol..255}
 */
public record Member(
        String name,
        long generation,
        long incarnation,
        Status status,
        Address address,
        Tags tags,
        int minProtocol,
        int maxProtocol) {
    /** Most bytes of a name in UTF-8. */
    public static final int MAX_NAME_BYTES = 128;

    /** Generations fit 48 bits: milliseconds until the year 10889. */
    public static final long MAX_GENERATION = (1L << 48) - 1;

    /**
     * Claims close to this limit count as malformed. A refutation needs a higher incarnation, so they could lock a
     * member out.
     */
    public static final long MAX_INCARNATION = (1L << 40) - 1;

    private static final long MAX_CLOCK = 1L << 43; // milliseconds until the year 2248
    private static final long MAX_STEP = 1L << 20;

    public Member {
        if (!Wire.isValidUnicode(name))
            throw new IllegalArgumentException("a name is Unicode text: half of a surrogate pair stands alone in it");
        int bytes = Wire.utf8Size(name);
        if (bytes == 0 || bytes > MAX_NAME_BYTES)
            throw new IllegalArgumentException("a name has 1 to " + MAX_NAME_BYTES + " bytes of UTF-8, not " + bytes);
        if (generation < 0 || generation > MAX_GENERATION)
            throw new IllegalArgumentException("generation " + generation + " is not in 0.." + MAX_GENERATION);
        if (incarnation < 0 || incarnation > MAX_INCARNATION)
            throw new IllegalArgumentException("incarnation " + incarnation + " is not in 0.." + MAX_INCARNATION);
        if (minProtocol < 1 || maxProtocol < minProtocol || maxProtocol > 255)
            throw new IllegalArgumentException("protocols " + minProtocol + ".." + maxProtocol + " are not in 1..255");
    }

    // Written by hand, with the fields that differ most often first: a storm of joins compares members by the million.
    @Override
    public boolean equals(@Nullable Object other) {
        return this == other
                || other instanceof Member member
                        && incarnation == member.incarnation
                        && generation == member.generation
                        && status == member.status
                        && minProtocol == member.minProtocol
                        && maxProtocol == member.maxProtocol
                        && name.equals(member.name)
                        && address.equals(member.address)
                        && tags.equals(member.tags);
    }

    @Override
    public int hashCode() {
        return versionHash();
    }

    /** Whether the member is alive or suspect. Such members are probed, receive gossip, and count. */
    public boolean isLive() {
        return status == Status.ALIVE || status == Status.SUSPECT;
    }

    /** The same member with another status and incarnation. */
    public Member withStatus(Status status, long incarnation) {
        if (status == this.status && incarnation == this.incarnation) return this; // keep shared objects shared
        return new Member(name, generation, incarnation, status, address, tags, minProtocol, maxProtocol);
    }

    /** The same member with other tags and another incarnation. */
    public Member withTags(Tags tags, long incarnation) {
        return new Member(name, generation, incarnation, status, address, tags, minProtocol, maxProtocol);
    }

    /** The same member with another address and incarnation. */
    public Member withAddress(Address address, long incarnation) {
        return new Member(name, generation, incarnation, status, address, tags, minProtocol, maxProtocol);
    }

    /**
     * This member alive, with a claim that beats every claim up to {@code incarnation}: the next incarnation, or the
     * next generation if there is none. At the end of both ranges the result is this member's present claim.
     *
     * @param incarnation to beat, {@code 0..MAX_INCARNATION}
     */
    public Member supersede(long incarnation) {
        if (incarnation < MAX_INCARNATION) return withStatus(Status.ALIVE, incarnation + 1);
        return generation < MAX_GENERATION ? withGeneration(generation + 1) : this;
    }

    /** This member alive, as a process with a new generation. */
    public Member withGeneration(long generation) {
        return new Member(name, generation, 0, Status.ALIVE, address, tags, minProtocol, maxProtocol);
    }

    /**
     * Whether a claim is newer than this row. The higher generation wins, then the higher incarnation, then the later
     * {@link Status}. This is a total order, so merging is commutative, associative and idempotent for any order of
     * arrival. A claim with impossible numbers never wins.
     */
    public boolean isOlderThan(long generation, long incarnation, Status status) {
        if (!isPlausibleSuccessor(generation, incarnation)) return false;
        if (this.generation != generation) return this.generation < generation;
        if (this.incarnation != incarnation) return this.incarnation < incarnation;
        return this.status.compareTo(status) < 0;
    }

    /**
     * Whether a later claim about this member can be true. Real numbers grow in small steps or follow a clock, so a
     * forged claim cannot use up the range.
     */
    public boolean isPlausibleSuccessor(long generation, long incarnation) {
        return generation <= Math.max(MAX_CLOCK, this.generation + MAX_STEP)
                && (generation != this.generation || incarnation <= this.incarnation + MAX_STEP);
    }

    /** A 64-bit hash that spreads names evenly, equal in every JVM. */
    public static long hash(String name) {
        long hash = 0xCBF2_9CE4_8422_2325L;
        for (int i = 0, n = name.length(); i < n; i++) hash = (hash ^ name.charAt(i)) * 0x0000_0100_0000_01B3L;
        return Hash.mix(hash);
    }

    /**
     * A 32-bit tag of the member's identity, never 0. A probe carries it, so that a new process at the address does not
     * answer for a dead one.
     */
    public int identityTag() {
        int tag = (int) Hash.mix(hash(name) ^ generation * 0x9E37_79B9_7F4A_7C15L);
        return tag == 0 ? 1 : tag;
    }

    /**
     * A 32-bit hash of everything that members must agree on in the long run; never 0. Suspicion is temporary, so a
     * suspect counts as alive.
     */
    public int versionHash() {
        return versionHash(hash(name));
    }

    /** The same for a name whose hash is known. */
    public int versionHash(long nameHash) {
        int stableStatus = status == Status.SUSPECT ? 0 : status.ordinal();
        int hash = (int) Hash.mix(Hash.mix(nameHash ^ generation) + incarnation * 4 + stableStatus);
        return hash == 0 ? 1 : hash;
    }

    @Override
    public String toString() {
        return name + "@" + address + " " + status + " generation " + generation + " incarnation " + incarnation;
    }
}
