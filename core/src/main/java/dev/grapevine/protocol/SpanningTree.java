package dev.grapevine.protocol;

import dev.grapevine.core.Limit;
import dev.grapevine.membership.Member;
import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * The tree along which a member reaches others in O(log N) hops. It needs no upkeep: whoever is responsible for some members
 * divides them into a few branches, and makes one member of each responsible for the rest of it.
 *
 * <p>Only a member of a zone divides that zone. So the tree enters each zone once, at its <em>gateway</em>. Gateways are chosen by
 * rendezvous hashing with a salt, so that different roots use different ones. Members without a zone form one zone.
 *
 * @param <T> how the caller refers to a member
 * @param zoneOf a hash of its zone
 * @param fanout the most branches that a member has within its zone, and also the most to other zones
 */
public record SpanningTree<T>(Function<T, String> nameOf, ToIntFunction<T> zoneOf, int fanout, long salt) {
    /** The fanout for small messages. */
    public static final int FANOUT = Limit.TREE_FANOUT.defaultValue();

    /** A member's neighbors in a tree; the root has no parent. */
    public record Links<T>(@Nullable T parent, List<T> children) {}

    /** Creates a tree of members of the member list. */
    public SpanningTree(Function<T, Member> memberOf, int fanout, long salt) {
        this(
                member -> memberOf.apply(member).name(),
                member -> memberOf.apply(member).zone().hashCode(),
                fanout,
                salt);
    }

    /** Divides the members below a parent into branches, each of which begins with its child. They keep their order within a zone. */
    public List<List<T>> branches(int parentZone, List<T> members) {
        if (areAllIn(parentZone, members)) return split(members);
        SortedMap<Long, List<T>> zones = new TreeMap<>();
        for (T member : members)
            zones.computeIfAbsent(zoneDistance(parentZone, zoneOf.applyAsInt(member)), absent -> new ArrayList<>())
                    .add(member);
        List<T> own = zones.remove(0L);
        List<List<T>> branches = new ArrayList<>();
        for (List<List<T>> group : split(List.copyOf(zones.values()))) {
            List<T> entered = group.getFirst();
            Collections.rotate(entered, -gatewayIndex(entered));
            List<T> branch = new ArrayList<>();
            group.forEach(branch::addAll);
            branches.add(branch);
        }
        if (own != null) branches.addAll(split(own));
        return branches;
    }

    private boolean areAllIn(int zone, List<T> members) {
        for (T member : members) if (zoneOf.applyAsInt(member) != zone) return false;
        return true;
    }

    /** Returns the links of a member in the tree of {@code members}, whose first is the root. It has none if it is not among them. */
    public Links<T> linksOf(String name, List<T> members) {
        Predicate<T> isWanted = member -> nameOf.apply(member).equals(name);
        T parent = null;
        for (List<T> subtree = members; !subtree.isEmpty(); ) {
            T top = subtree.getFirst();
            List<List<T>> branches = branches(zoneOf.applyAsInt(top), subtree.subList(1, subtree.size()));
            if (isWanted.test(top))
                return new Links<>(parent, branches.stream().map(List::getFirst).toList());
            parent = top;
            subtree = branches.stream()
                    .filter(branch -> branch.stream().anyMatch(isWanted))
                    .findFirst()
                    .orElse(List.of());
        }
        return new Links<>(null, List.of());
    }

    /** Returns which member of a zone is its gateway. */
    public int gatewayIndex(List<T> zone) {
        int gateway = 0;
        long highest = Long.MIN_VALUE;
        for (int i = 0; i < zone.size(); i++) {
            long score = Hash.mix(Hash.mix(salt) + nameOf.apply(zone.get(i)).hashCode());
            if (score <= highest) continue;
            highest = score;
            gateway = i;
        }
        return gateway;
    }

    /** Returns how far apart two zones are on a ring of 32-bit hashes. */
    static long zoneDistance(int from, int to) {
        return Integer.toUnsignedLong(to - from);
    }

    /** Splits a list into equal parts. */
    private <E> List<List<E>> split(List<E> all) {
        int count = Math.min(fanout, all.size());
        List<List<E>> parts = new ArrayList<>(count);
        for (int i = 0; i < count; i++) parts.add(all.subList(all.size() * i / count, all.size() * (i + 1) / count));
        return parts;
    }
}
