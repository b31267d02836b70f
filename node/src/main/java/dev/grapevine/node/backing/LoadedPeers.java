package dev.grapevine.node.backing;

import dev.grapevine.Codec;
import dev.grapevine.Rpc;
import dev.grapevine.RpcMethod;
import dev.grapevine.membership.Member;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.state.Replica;
import dev.grapevine.protocol.SequenceRange;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * Lets a new member do without a store that is down, so that a rollout does not depend on it: a peer that has loaded the maps
 * names its versions, and the new member has the maps once it has those.
 */
final class LoadedPeers {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_ASKED = 3;
    private static final int MAX_POLLS = 20;
    private static final int RANGE_BYTES = 3 * Long.BYTES;

    private final Replica replica;
    private final MemberList members;
    private final String maps;
    private final RpcMethod<String, byte[]> versions; // the response is empty, or a byte and the ranges

    LoadedPeers(Replica replica, MemberList members, Rpc rpc, String maps) {
        this.replica = replica;
        this.members = members;
        this.maps = maps;
        versions = rpc.method("grapevine/backing-store", Codec.STRING, Codec.BYTES);
    }

    void answer(BooleanSupplier isLoaded) {
        versions.onRequest(request ->
                request.respond(request.value().equals(maps) && isLoaded.getAsBoolean() ? ownVersions() : new byte[0]));
    }

    private byte[] ownVersions() {
        List<SequenceRange> ranges = replica.driver().read(replica.machine()::syncRanges);
        ByteBuffer out = ByteBuffer.allocate(1 + RANGE_BYTES * ranges.size()).put((byte) 1);
        for (SequenceRange range : ranges)
            out.putLong(range.source()).putLong(range.first()).putLong(range.last());
        return out.array();
    }

    /**
     * Blocks for some seconds at most, and returns whether this node has all that a peer had after it had loaded the maps.
     *
     * @param likely a member to ask first; the oldest follow
     */
    boolean awaitMaps(String likely) {
        List<Member> asked = members.all().stream()
                .filter(member -> member.isLive() && !member.name().equals(members.self()))
                .sorted(Comparator.comparing((Member member) -> !member.name().equals(likely))
                        .thenComparingLong(Member::generation))
                .limit(MAX_ASKED)
                .toList();
        for (Member member : asked) {
            byte[] response = versions.request(member.name(), maps, TIMEOUT)
                    .handle((answer, error) -> error == null ? answer.value() : new byte[0])
                    .join();
            if (response.length % RANGE_BYTES == 1) return await(ByteBuffer.wrap(response, 1, response.length - 1));
        }
        return false;
    }

    private boolean await(ByteBuffer in) {
        List<SequenceRange> ranges = new ArrayList<>();
        while (in.hasRemaining()) ranges.add(new SequenceRange(in.getLong(), in.getLong(), in.getLong()));
        for (int poll = 0; poll < MAX_POLLS; poll++) {
            if (replica.driver().read(() -> ranges.stream().allMatch(replica.machine()::isSettled))) return true;
            replica.driver().delay(TIMEOUT.toNanos() / MAX_POLLS).join();
        }
        return false;
    }
}
