package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.swim.Members;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** The context of a ring on the first of the listed members, at a time that the test sets. */
final class FixedContext implements RingContext, ProtocolContext {
    static final long RING = 7;
    static final Attributes ATTRIBUTES = new Attributes(3, LeaseTime.DEFAULT, Attributes.NO_ARBITER, 0, 0);

    final List<Member> members = new ArrayList<>();
    final List<RingMessage.Body> sent = new ArrayList<>();
    long nowNanos;
    int arbiterCalls;
    boolean isAwaitingSeeds;
    private final RandomGenerator random = Members.random(1);

    static Member participant(int id, int expected, int weight) {
        return Members.member(id).withRings(List.of(new OpenRing(RING, expected, weight, false)));
    }

    RingMembers ringMembers() {
        return RingMembers.of(RING, members);
    }

    /** Returns the messages of this type that were sent, oldest first. */
    <T extends RingMessage.Body> List<T> sent(Class<T> type) {
        return sent.stream().filter(type::isInstance).map(type::cast).toList();
    }

    @Override
    public ProtocolContext node() {
        return this;
    }

    @Override
    public long ringId() {
        return RING;
    }

    @Override
    public RandomGenerator random() {
        return random;
    }

    @Override
    public void send(Address to, RingMessage.Body message) {
        sent.add(message);
    }

    @Override
    public long persistedToken() {
        return 0;
    }

    @Override
    public boolean ensurePersisted(long token) {
        return true;
    }

    @Override
    public void callArbiter(long id, String expected, String next) {
        arbiterCalls++;
    }

    @Override
    public long nowNanos() {
        return nowNanos;
    }

    @Override
    public long epochMillis() {
        return nowNanos / 1_000_000;
    }

    @Override
    public Member self() {
        return members.getFirst();
    }

    @Override
    public Member member(String name) {
        return members.stream()
                .filter(member -> member.name().equals(name))
                .findAny()
                .orElse(null);
    }

    @Override
    public int liveMembers() {
        return (int) members.stream().filter(Member::isLive).count();
    }

    @Override
    public boolean isAwaitingSeeds() {
        return isAwaitingSeeds;
    }

    @Override
    public List<Address> samplePeers(int count) {
        return List.of();
    }

    @Override
    public MemberSnapshot snapshot() {
        return MemberSnapshot.of(members, selfName());
    }

    @Override
    public MemberSnapshot freshSnapshot() {
        return snapshot();
    }

    @Override
    public int maxDatagramBytes() {
        return 1_200;
    }

    @Override
    public Limits limits() {
        return Limits.DEFAULT;
    }
}
