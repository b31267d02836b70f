package dev.grapevine.membership;

import dev.grapevine.core.Address;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.Wire;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A cluster member as seen by one node. {@code name} and {@code generation} identify it; its address may change.
 *
 * @param name stable across restarts, unique in the cluster, 1 to {@link #MAX_NAME_BYTES} bytes of UTF-8
 * @param generation increases with every process start, {@code 0..MAX_GENERATION}; typically the wall clock in
 *     milliseconds
 * @param incarnation increases with every change that the member itself makes, including refutations, {@code
 *     0..MAX_INCARNATION}
 * @param address its UDP and TCP address
 * @param minProtocol oldest supported version of the native protocol, {@code 1..255}
 * @param maxProtocol newest supported version, {@code minProtocol..255}
 * @param rings the rings that it takes part in
 * @param alternateAddress a dual-stack member's address in the other family, for peers that lack the family of {@code
 *     address}; null if it has none
 */
public record Member(
        String name,
        long generation,
        long incarnation,
        Status status,
        Address address,
        Tags tags,
        int minProtocol,
        int maxProtocol,
        List<OpenRing> rings,
        @Nullable Address alternateAddress) {
    /** Maximum size in bytes of a name in UTF-8. */
    public static final int MAX_NAME_BYTES = 128;

    /** Generations fit 48 bits: milliseconds until the year 10889. */
    public static final long MAX_GENERATION = (1L << 48) - 1;

    /**
     * Updates that jump close to this limit are ignored: a refutation needs a higher incarnation, so they could lock a
     * member out.
     */
    public static final long MAX_INCARNATION = (1L << 40) - 1;

    private static final long MAX_PLAUSIBLE_GENERATION = 1L << 43; // milliseconds until the year 2248
    private static final long MAX_PLAUSIBLE_STEP = 1L << 20;

    /** Creates a member without rings or an alternate address. */
    public Member(
            String name,
            long generation,
            long incarnation,
            Status status,
            Address address,
            Tags tags,
            int minProtocol,
            int maxProtocol) {
        this(name, generation, incarnation, status, address, tags, minProtocol, maxProtocol, List.of(), null);
    }

    public Member {
        rings = List.copyOf(rings);
        if (!Wire.isValidUnicode(name))
            throw new IllegalArgumentException("name must not contain an unpaired surrogate");
        int bytes = Wire.utf8Size(name);
        if (bytes == 0 || bytes > MAX_NAME_BYTES)
            throw new IllegalArgumentException("name must be 1 to " + MAX_NAME_BYTES + " bytes of UTF-8: " + bytes);
        if (generation < 0 || generation > MAX_GENERATION)
            throw new IllegalArgumentException("generation must be in 0.." + MAX_GENERATION + ": " + generation);
        if (incarnation < 0 || incarnation > MAX_INCARNATION)
            throw new IllegalArgumentException("incarnation must be in 0.." + MAX_INCARNATION + ": " + incarnation);
        if (alternateAddress != null && alternateAddress.v6() == address.v6())
            throw new IllegalArgumentException(
                    "alternateAddress must not be of the same family as " + address + ": " + alternateAddress);
        if (minProtocol < 1 || maxProtocol < minProtocol || maxProtocol > 255)
            throw new IllegalArgumentException(
                    "minProtocol..maxProtocol must be a range in 1..255: " + minProtocol + ".." + maxProtocol);
    }

    // Compares the most selective fields first, because a mass join compares millions of members.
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
                        && Objects.equals(alternateAddress, member.alternateAddress)
                        && tags.equals(member.tags)
                        && rings.equals(member.rings);
    }

    @Override
    public int hashCode() {
        return versionHash();
    }

    /**
     * Returns whether the member is alive or suspect. Only live members are probed regularly, receive gossip and count
     * toward the cluster size.
     */
    public boolean isLive() {
        return status == Status.ALIVE || status == Status.SUSPECT;
    }

    /** Returns the member's failure domain, such as an availability zone: its tag {@code zone}, or "" if it has none. */
    public String zone() {
        return tags.zone();
    }

    /** Returns {@link #address}, followed by the {@link #alternateAddress} if there is one. */
    public List<Address> addresses() {
        return alternateAddress == null ? List.of(address) : List.of(address, alternateAddress);
    }

    /** Returns whether {@code other} is this member's address or its alternate address. */
    public boolean hasAddress(Address other) {
        return other.equals(address) || other.equals(alternateAddress);
    }

    /** Returns a copy with a different status and incarnation. */
    public Member withStatus(Status status, long incarnation) {
        if (status == this.status && incarnation == this.incarnation) return this; // preserves interning
        return new Member(
                name,
                generation,
                incarnation,
                status,
                address,
                tags,
                minProtocol,
                maxProtocol,
                rings,
                alternateAddress);
    }

    /** Returns a copy with different tags and incarnation. */
    public Member withTags(Tags tags, long incarnation) {
        return new Member(
                name,
                generation,
                incarnation,
                status,
                address,
                tags,
                minProtocol,
                maxProtocol,
                rings,
                alternateAddress);
    }

    /** Returns a copy with different rings. */
    public Member withRings(List<OpenRing> rings) {
        return new Member(
                name,
                generation,
                incarnation,
                status,
                address,
                tags,
                minProtocol,
                maxProtocol,
                rings,
                alternateAddress);
    }

    /** Returns a copy with a different address and incarnation. An alternate address of the same family is dropped. */
    public Member withAddress(Address address, long incarnation) {
        Address alternate = address.v6() == this.address.v6() ? alternateAddress : null;
        return new Member(
                name, generation, incarnation, status, address, tags, minProtocol, maxProtocol, rings, alternate);
    }

    /** Returns a copy with a different alternate address; null for none. */
    public Member withAlternateAddress(@Nullable Address alternate) {
        return new Member(
                name, generation, incarnation, status, address, tags, minProtocol, maxProtocol, rings, alternate);
    }

    /**
     * Returns this member as alive, superseding every update up to {@code incarnation}: with the next incarnation or,
     * if those are exhausted, the next generation. Returns this member unchanged if both are exhausted.
     *
     * @param incarnation the incarnation to supersede, {@code 0..MAX_INCARNATION}
     */
    public Member supersede(long incarnation) {
        if (incarnation < MAX_INCARNATION) return withStatus(Status.ALIVE, incarnation + 1);
        return generation < MAX_GENERATION ? withGeneration(generation + 1) : this;
    }

    /** Returns this member as alive in the given generation, with incarnation 0. */
    public Member withGeneration(long generation) {
        return new Member(
                name, generation, 0, Status.ALIVE, address, tags, minProtocol, maxProtocol, rings, alternateAddress);
    }

    /**
     * Returns whether an update supersedes this record. The higher generation wins, then the higher incarnation, then
     * the later {@link Status}. This is a total order, so merging is commutative, associative and idempotent. An
     * implausible update never wins.
     */
    public boolean isOlderThan(long generation, long incarnation, Status status) {
        if (!isPlausibleSuccessor(generation, incarnation)) return false;
        if (this.generation != generation) return this.generation < generation;
        if (this.incarnation != incarnation) return this.incarnation < incarnation;
        return this.status.compareTo(status) < 0;
    }

    /**
     * Returns whether these numbers could follow the current ones. Real numbers grow in small steps or follow a clock,
     * so this check keeps a forged update from exhausting the range.
     */
    public boolean isPlausibleSuccessor(long generation, long incarnation) {
        return generation <= Math.max(MAX_PLAUSIBLE_GENERATION, this.generation + MAX_PLAUSIBLE_STEP)
                && (generation != this.generation || incarnation <= this.incarnation + MAX_PLAUSIBLE_STEP);
    }

    /** Returns a well-distributed 64-bit hash of a name, stable across JVMs. */
    public static long hash(String name) {
        long hash = 0xCBF2_9CE4_8422_2325L;
        for (int i = 0, n = name.length(); i < n; i++) hash = (hash ^ name.charAt(i)) * 0x0000_0100_0000_01B3L;
        return Hash.mix(hash);
    }

    /**
     * Returns a non-zero 32-bit hash of the name. Packets are bound to it, so that a process of another cluster that has
     * taken over the address drops them.
     */
    public int nameTag() {
        return nameTag(name);
    }

    /** Returns the {@link #nameTag()} of a member with this name. */
    public static int nameTag(String name) {
        int tag = (int) hash(name);
        return tag == 0 ? 1 : tag;
    }

    /**
     * Returns a non-zero 32-bit hash of name and generation. Probes carry it, so that a new process at the same address
     * does not ack for a dead one.
     */
    public int identityTag() {
        int tag = (int) Hash.mix(hash(name) ^ generation * 0x9E37_79B9_7F4A_7C15L);
        return tag == 0 ? 1 : tag;
    }

    /**
     * Returns a non-zero 32-bit hash of the fields that all nodes must eventually agree on. Suspicion is temporary, so
     * a suspect hashes as alive.
     */
    public int versionHash() {
        return versionHash(hash(name));
    }

    /** Returns {@link #versionHash()}, given the precomputed hash of the name. */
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
