package dev.grapevine.protocol;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.wire.Hash;

/** The hashes of a member that appear on the wire. They are stable across JVMs. */
public final class MemberHashes {
    private MemberHashes() {}

    /** Returns a well-distributed 64-bit hash of a name. */
    public static long hash(String name) {
        return Hash.mix(Hash.fnv(name));
    }

    /**
     * Returns a non-zero 32-bit hash of the name. Packets are bound to it, so that a process of another cluster that has
     * taken over the address drops them.
     */
    public static int nameTag(Member member) {
        return nameTag(member.name());
    }

    /** Returns the {@link #nameTag(Member)} of a member with this name. */
    public static int nameTag(String name) {
        int tag = (int) hash(name);
        return tag == 0 ? 1 : tag;
    }

    /**
     * Returns a non-zero 32-bit hash of name and generation. Probes carry it, so that a new process at the same address
     * does not ack for a dead one.
     */
    public static int identityTag(Member member) {
        int tag = (int) Hash.mix(hash(member.name()) ^ member.generation() * 0x9E37_79B9_7F4A_7C15L);
        return tag == 0 ? 1 : tag;
    }

    /**
     * Returns a non-zero 32-bit hash of the fields that all nodes must eventually agree on. Suspicion is temporary, so
     * a suspect hashes as alive.
     */
    public static int versionHash(Member member) {
        return versionHash(member, hash(member.name()));
    }

    /** Returns {@link #versionHash(Member)}, given the precomputed hash of the name. */
    public static int versionHash(Member member, long nameHash) {
        int stableStatus =
                member.status() == Status.SUSPECT ? 0 : member.status().ordinal();
        int hash = (int) Hash.mix(Hash.mix(nameHash ^ member.generation()) + member.incarnation() * 4 + stableStatus);
        return hash == 0 ? 1 : hash;
    }
}
