package dev.grapevine.state;

import static dev.grapevine.swim.Members.address;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberSnapshot;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.state.StateMessage.Delta;
import dev.grapevine.state.StateMessage.OriginVersion;
import dev.grapevine.swim.Members;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Drives the replica of n0 in virtual time and records what it sends. The test plays n1 to n3. */
final class DrivenReplica implements ProtocolContext {
    static final long INTERVAL = StateCluster.SECOND / 5;

    /** The shared writes of n1. */
    static final Origin REMOTE = new Origin("n1", 1000, true);

    final StateReplica replica;
    final List<Effect<StateMessage>> effects = new ArrayList<>();
    boolean isReceiving;
    private MemberSnapshot snapshot = MemberSnapshot.EMPTY;
    private long nowNanos;

    DrivenReplica(long bytesPerSecond) {
        this(bytesPerSecond, 1000);
    }

    DrivenReplica(long bytesPerSecond, long generation) {
        var settings = new StateSettings(INTERVAL, 100_000 * INTERVAL, bytesPerSecond);
        replica = new StateReplica("n0", generation, settings, Members.random(1), Stores.empty());
        setPeers(Members.member(1), Members.member(2), Members.member(3));
    }

    void setPeers(Member... peers) {
        snapshot = MemberSnapshot.of(
                Stream.concat(Stream.of(self()), Stream.of(peers)).toList(), "n0");
        handle(new Input.Tick<>());
    }

    void handle(Input<StateMessage, StateCommand> input) {
        replica.handle(input, this, effects);
    }

    void command(StateCommand command) {
        handle(new Input.CommandReceived<>(1, command));
    }

    void put(String key, int bytes) {
        command(new StateCommand.Write(StateKey.shared("m", key), new byte[bytes], null, false));
    }

    /** Forgets the effects so far, and handles a message. */
    void receive(int from, StateMessage message) {
        effects.clear();
        handle(new Input.Received<>(address(from), message));
    }

    /** Starts a full reconciliation with n1, by the news that it has collected tombstones. */
    void missTombstones() {
        receive(1, new Delta(List.of(Segment.collectedNotice(REMOTE, 0, 9)), false));
    }

    void runFor(long nanos) {
        long endNanos = nowNanos + nanos;
        while (replica.nextDeadlineNanos() <= endNanos) {
            nowNanos = Math.max(nowNanos, replica.nextDeadlineNanos());
            handle(new Input.Tick<>());
        }
        nowNanos = endNanos;
    }

    <T extends StateMessage> List<T> sent(Class<T> type) {
        List<T> sent = new ArrayList<>();
        for (Effect<StateMessage> effect : effects) {
            if (!(effect instanceof Effect.Send<StateMessage> send)) continue;
            StateMessage message = StateMessage.decode(
                    ByteBuffer.wrap(StateMessage.Encoded.of(send.message()).bytes()));
            if (message instanceof StateMessage.Stamped stamped) message = stamped.message();
            if (type.isInstance(message)) sent.add(type.cast(message));
        }
        return sent;
    }

    List<OriginVersion> own(long version) {
        return List.of(new OriginVersion(replica.sharedOrigin().hash(), version, 0));
    }

    static List<OriginVersion> remote(long version) {
        return List.of(new OriginVersion(REMOTE.hash(), version, 0));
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
        return Members.member(0);
    }

    @Override
    public @Nullable Member member(String name) {
        return snapshot.members().stream()
                .filter(member -> member.name().equals(name))
                .findAny()
                .orElse(null);
    }

    @Override
    public int liveMembers() {
        return snapshot.members().size();
    }

    @Override
    public List<Address> samplePeers(int count) {
        return List.of();
    }

    @Override
    public List<Address> sampleZonePeers(int count) {
        return List.of(address(1));
    }

    @Override
    public boolean isInOtherZone(Address peer) {
        return snapshot.members().stream()
                .anyMatch(member -> member.hasAddress(peer) && !member.zone().isEmpty());
    }

    @Override
    public boolean isReceivingFrom(Address peer) {
        return isReceiving;
    }

    @Override
    public MemberSnapshot snapshot() {
        return snapshot;
    }

    @Override
    public MemberSnapshot freshSnapshot() {
        return snapshot;
    }

    @Override
    public int maxDatagramBytes() {
        return 1_200;
    }
}
