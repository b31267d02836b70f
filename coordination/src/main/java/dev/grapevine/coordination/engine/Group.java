package dev.grapevine.coordination.engine;

import dev.grapevine.core.Limits;
import dev.grapevine.internal.Timers;
import dev.grapevine.ring.GroupView;
import dev.grapevine.ring.Slots;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * What the parts of a {@link GroupMachine} share: the time, the view, and the channels of its epoch.
 *
 * <p>A message is delivered in the epoch in which it was sent, or never (view synchrony: Birman and Joseph, SOSP 1987). So after the {@link EpochBarrier}, an owner knows all that remains of earlier epochs.
 */
final class Group {
    /** The most requests of one kind that a member has under way, and the longest backlog that it adds a request to. */
    static final int MAX_REQUESTS = 1 << 16;

    final String self;
    final Limits limits;
    final Timers<Runnable> timers = new Timers<>();
    final Map<String, Channel> channels = new LinkedHashMap<>();
    final ArrayDeque<GroupMessage> loopback = new ArrayDeque<>();
    final RetainedSlots retained;
    GroupView view = GroupView.NONE;
    long nowNanos;
    long epochMillis;
    long leasedNanos; // when this node last had a lease
    boolean expectsLease = true;
    EpochBarrier barrier;
    boolean isReady = true; // or it leaves jobs and leadership to others

    private final Map<Channel, Long> handOver = new LinkedHashMap<>(); // the number of its messages in each
    private boolean isHandingOver;
    private long lastId;

    Group(String self, Limits limits) {
        this.limits = limits;
        retained = new RetainedSlots(limits);
        this.self = self;
        barrier = new EpochBarrier(this);
    }

    void onEpoch() {
        channels.clear();
        loopback.clear();
        barrier = new EpochBarrier(this);
    }

    /** Notes that what has been sent in this epoch is all that this node has for the owners. */
    void startHandOver() {
        assert channels.values().stream().allMatch(channel -> channel.acked() == 0)
                : "a hand-over is counted from the first message of its epoch";
        handOver.clear();
        for (Channel channel : channels.values())
            if (channel.unacked.stream().anyMatch(Group::isState)) handOver.put(channel, (long) channel.unacked.size());
        isHandingOver = !view.members().isEmpty();
    }

    /** An owner need not wait for mere requests. */
    private static boolean isState(GroupMessage message) {
        return message instanceof GroupMessage.Held
                || message instanceof GroupMessage.Buckets
                || message instanceof GroupMessage.Copy;
    }

    /** Returns true once in an epoch, when the owners have acked it. */
    boolean endsHandOver() {
        if (!isHandingOver) return false;
        handOver.entrySet().removeIf(sent -> sent.getKey().acked() >= sent.getValue());
        isHandingOver = !handOver.isEmpty();
        return !isHandingOver;
    }

    /** Returns a new set with this node's position in the tree. */
    BitSet ownPosition() {
        BitSet own = new BitSet();
        own.set(view.tree().position(self));
        return own;
    }

    /** Returns the epoch since which a member has been in the group, or a later one; {@link Long#MAX_VALUE} if it is not. */
    long since(String member) {
        int position = view.tree().position(member);
        return position < 0 ? Long.MAX_VALUE : view.tree().peer(position).since();
    }

    long nextId() {
        return ++lastId;
    }

    boolean hasLease() {
        return view.session() != 0;
    }

    boolean isMember(String name) {
        return Collections.binarySearch(view.members(), name) >= 0;
    }

    /** Returns the voters that are no members if they are too many. The next epochs will admit those that respond. */
    List<String> awaitedVoters() {
        return view.hasMajority() ? List.of() : view.absentVoters();
    }

    static int slotOf(String key) {
        return Slots.of(key, 0);
    }

    /** Returns the owner of a slot; empty if there is none. */
    String owner(int slot) {
        return view.members().isEmpty() ? "" : view.owners().owner(slot).orElse("");
    }

    boolean hasRetained(int slot) {
        return retained.contains(slot, self);
    }

    Channel channel(String peer) {
        return channels.computeIfAbsent(peer, name -> new Channel(name, view.epoch(), limits));
    }

    /** Sends a message, unless the receiver is no member. Whatever matters is sent again in the next epoch. */
    void send(String member, GroupMessage message) {
        if (member.equals(self)) loopback.add(message);
        else if (isMember(member)) channel(member).unacked.add(message);
    }

    boolean hasBacklog(String member) {
        Channel channel = channels.get(member);
        return channel != null && channel.unacked.size() >= MAX_REQUESTS;
    }

    /** Returns for how long requests to this member cannot have been answered. */
    long stalledNanos(String member) {
        if (!hasLease() && !expectsLease) return Long.MAX_VALUE;
        Channel channel = channels.get(member);
        return Math.max(nowNanos - leasedNanos, channel == null ? 0 : channel.stalledNanos(nowNanos));
    }

    /** Returns the members that have kept this node waiting for longer than this. */
    List<String> silentMembers(long nanos) {
        Set<String> silent = new TreeSet<>(barrier.waitedNanos() > nanos ? barrier.missing() : List.of());
        for (Channel channel : channels.values()) if (channel.stalledNanos(nowNanos) > nanos) silent.add(channel.peer);
        return List.copyOf(silent);
    }

    /** Runs a task after a time, unless it is cancelled. {@link Long#MAX_VALUE} is never. */
    void after(long nanos, Runnable task) {
        if (nanos < Long.MAX_VALUE - nowNanos) timers.set(task, nowNanos + nanos);
    }
}
