package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.Reachability;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.transport.engine.TransportSettings;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A message between {@code grapevine doctor} and a member. The client is no member but needs the cluster's key. Each
 * request is answered at once, on the way that it came, so that UDP alone or TCP alone is enough. The client repeats
 * requests until it has its answers.
 *
 * @param id chosen by the client, and echoed in the response
 */
public record Diagnosis(int id, Body body) implements Encodable {
    /** The wire type. */
    public static final int TYPE = 23;

    /** The most members in one {@link CheckPeers}. */
    public static final int MAX_CHECKED_PEERS = 16;

    /** The most bytes of list items in a datagram, so that it passes any path. One item is always allowed. */
    public static final int MAX_DATAGRAM_ITEM_BYTES = 400;

    private static final int MAX_VERSION_BYTES = 64;
    private static final Address ANY = Address.loopback(1);
    private static final Peer PEER = new Peer("-", ANY, Status.ALIVE, false, "");
    private static final PathStatus PATH =
            new PathStatus("", ANY, Reachability.UNKNOWN, Reachability.UNKNOWN, 0, false, null);
    private static final List<Body> PROTOTYPES = List.of(
            new Identify(),
            new ListPeers(0),
            new CheckBack(0, 1),
            new CheckPeers(0, List.of()),
            new Rejected(),
            new Identity("-", 0, List.of(), ANY, "", 0, TransportSettings.DEFAULT, false, false, false, false),
            new Peers(List.of(), 0),
            new Paths(List.of()));

    /** A request or a response. */
    public sealed interface Body {}

    /** What the client sends. */
    public sealed interface Request extends Body {}

    /** What the member sends. */
    public sealed interface Response extends Body {}

    /** Asks for an {@link Identity}. */
    public record Identify() implements Request {}

    /** Asks for {@link Peers}, from this position in the member list on. */
    public record ListPeers(int offset) implements Request {}

    /**
     * Asks for {@link Paths} with the path to a port of the requester's own host.
     *
     * @param run the same in all repetitions, which share one check
     */
    public record CheckBack(int run, int port) implements Request {}

    /** Like {@link CheckBack}, for the paths to these members. */
    public record CheckPeers(int run, List<String> names) implements Request {}

    /** The response of a member that does not allow inspection. */
    public record Rejected() implements Response {}

    /**
     * What a member says about itself.
     *
     * @param advertised its addresses, one per family
     * @param requester the source address of the request
     * @param epochMillis its wall clock
     * @param isJoining whether it has seeds but has not reached any
     */
    public record Identity(
            String name,
            long generation,
            List<Address> advertised,
            Address requester,
            String version,
            long epochMillis,
            TransportSettings transport,
            boolean hasKey,
            boolean isJoining,
            boolean hasNameConflict,
            boolean hasTls)
            implements Response {}

    /**
     * A page of the other members that have not left.
     *
     * @param nextOffset where the next page starts; 0 after the last
     */
    public record Peers(List<Peer> peers, int nextOffset) implements Response {}

    /**
     * Another member.
     *
     * @param isDegraded whether the path in use is known to be degraded
     * @param relay the member that relays the traffic; empty for none
     */
    public record Peer(String name, Address address, Status status, boolean isDegraded, String relay)
            implements Encodable {
        @Override
        public Peer visitFields(Fields f) {
            return new Peer(
                    f.string(name, 1, Member.MAX_NAME_BYTES),
                    f.address(address),
                    f.enumValue(status, List.of(Status.values())),
                    f.flag(isDegraded),
                    f.string(relay, 0, Member.MAX_NAME_BYTES));
        }
    }

    /** Those of the requested checks that have finished. */
    public record Paths(List<PathStatus> paths) implements Response {}

    /**
     * Decodes a message.
     *
     * @throws dev.grapevine.wire.MalformedPacketException if the bytes are not one
     */
    public static Diagnosis decode(ByteBuffer from) {
        return new Diagnosis(0, PROTOTYPES.getFirst()).visitFields(Fields.reader(from));
    }

    @Override
    public Diagnosis visitFields(Fields f) {
        return new Diagnosis(f.i32(id), visit(f.typeTag(body, PROTOTYPES), f));
    }

    private static Body visit(Body body, Fields f) {
        return switch (body) {
            case Identify identify -> identify;
            case Rejected rejected -> rejected;
            case ListPeers(int offset) -> new ListPeers(f.varint(offset, 0, Integer.MAX_VALUE));
            case CheckBack(int run, int port) -> new CheckBack(f.i32(run), f.varint(port, 1, 0xFFFF));
            case CheckPeers(int run, List<String> names) ->
                new CheckPeers(
                        f.i32(run),
                        f.list(
                                names,
                                MAX_CHECKED_PEERS,
                                2,
                                "-",
                                (name, g) -> g.string(name, 1, Member.MAX_NAME_BYTES)));
            case Identity identity -> visit(identity, f);
            case Peers(List<Peer> peers, int nextOffset) ->
                new Peers(f.list(peers, Integer.MAX_VALUE, 8, PEER), f.varint(nextOffset, 0, Integer.MAX_VALUE));
            case Paths(List<PathStatus> paths) ->
                new Paths(f.list(paths, MAX_CHECKED_PEERS, 8, PATH, Diagnosis::visit));
        };
    }

    private static Identity visit(Identity identity, Fields f) {
        return new Identity(
                f.string(identity.name, 1, Member.MAX_NAME_BYTES),
                f.varint(identity.generation),
                f.list(identity.advertised, 2, 6, ANY, (address, g) -> g.address(address)),
                f.address(identity.requester),
                f.string(identity.version, 0, MAX_VERSION_BYTES),
                f.i64(identity.epochMillis),
                new TransportSettings(
                        f.enumValue(identity.transport.mode(), List.of(TransportMode.values())),
                        f.varint(
                                identity.transport.maxPacketBytes(),
                                TransportSettings.MIN_PACKET_BYTES,
                                TransportSettings.MAX_PACKET_BYTES),
                        f.enumValue(identity.transport.encryption(), List.of(EncryptionMode.values())),
                        null),
                f.flag(identity.hasKey),
                f.flag(identity.isJoining),
                f.flag(identity.hasNameConflict),
                f.hasMore(identity.hasTls) && f.flag(identity.hasTls));
    }

    private static PathStatus visit(PathStatus path, Fields f) {
        List<Reachability> all = List.of(Reachability.values());
        return new PathStatus(
                f.string(path.member(), 0, Member.MAX_NAME_BYTES),
                f.address(path.address()),
                f.enumValue(path.udp(), all),
                f.enumValue(path.tcp(), all),
                f.varint(path.maxPacketBytes(), 0, TransportSettings.MAX_PACKET_BYTES),
                f.flag(path.isMtuReduced()),
                null);
    }

    /** Returns the encoded size of an item of {@link Paths}. */
    static int sizeBytes(PathStatus path) {
        Fields sizer = Fields.sizer();
        visit(path, sizer);
        return sizer.sizeBytes();
    }
}
