package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.VirtualNetwork;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.swim.Members;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Transports without protocols above them, on a {@link VirtualNetwork}. A message is known by its size. */
final class TransportNet {
    static final long HOP = 1_000_000;
    static final long TIMEOUT = 250 * HOP;
    static final long SECOND = 1_000 * HOP;

    private static final int TYPE = 40;

    private record Socket(Node node, long id) {}

    final Map<Address, Member> members = new LinkedHashMap<>();
    private final List<Node> nodes = new ArrayList<>();
    private final Map<Socket, Socket> otherEnds = new HashMap<>();
    private final VirtualNetwork network = VirtualNetwork.withDelay(HOP);
    private long lastAcceptedId;

    TransportNet() {
        network.run(100 * SECOND);
    }

    static TypedMessage message(int bytes) {
        return new TypedMessage(TYPE, new Encoded(new byte[bytes]));
    }

    Node add() {
        return add(null, EncryptionMode.REQUIRE);
    }

    Node add(@Nullable EncryptionKeys keys, EncryptionMode mode) {
        Node node = new Node(Members.member(nodes.size() + 1), keys, mode);
        nodes.add(node);
        members.put(node.address(), node.self);
        return node;
    }

    /** Changes the record of a node in the member list, which all nodes share. */
    void update(Node node, Member member) {
        Member before = members.remove(node.address());
        members.put(member.address(), member);
        node.self = member;
        for (Node other : nodes) if (!other.equals(node)) other.act(t -> t.onMemberChanged(before, member));
    }

    void run(long nanos) {
        network.run(nanos);
    }

    private void deliver(long delayNanos, Node to, Input input) {
        network.after(delayNanos, () -> to.handle(input));
    }

    private Node nodeAt(Address address) {
        return nodes.stream()
                .filter(node -> node.address().equals(address))
                .findFirst()
                .orElseThrow();
    }

    final class Node implements TransportHost {
        final Transport transport;
        final List<Integer> received = new ArrayList<>();
        final List<Address> failures = new ArrayList<>(); // of messages and exchanges
        final List<Effect> effects = new ArrayList<>();
        Consumer<Source> onMessage = from -> {};
        Consumer<Predicate<TypedMessage>> onPiggyback = packer -> {};
        Predicate<Node> losesUdpTo = to -> false;
        Predicate<Node> losesTcpTo = to -> false;
        Consumer<ByteBuffer> onWrite = bytes -> {};
        boolean refusesTcp;
        boolean isCongested;
        long connectNanos = HOP;

        /** Longer writes arrive without their last byte. */
        int maxWriteBytes = Integer.MAX_VALUE;

        Member self;
        private final VirtualNetwork.Alarm alarm = network.alarm(() -> handle(new Input.Tick()));

        private Node(Member self, @Nullable EncryptionKeys keys, EncryptionMode mode) {
            this.self = self;
            TransportSettings settings = new TransportSettings(
                    TransportSettings.DEFAULT.mode(), TransportSettings.DEFAULT.maxPacketBytes(), mode, null);
            var config = new Transport.Config(
                    "test",
                    keys,
                    ProcessSecret.simulated(MemberHashes.identityTag(self)),
                    settings,
                    TIMEOUT,
                    0,
                    60 * SECOND);
            transport = new Transport(config, self, this);
        }

        Address address() {
            return self.address();
        }

        /** Adds a message to the current input. */
        boolean write(Address to, int bytes, Delivery delivery) {
            return transport.send(to, TYPE, message(bytes).message(), delivery);
        }

        boolean send(Node to, int bytes, Delivery delivery) {
            Effects out = begin();
            boolean isTaken = write(to.address(), bytes, delivery);
            transport.flush();
            execute(out);
            return isTaken;
        }

        void act(Consumer<Transport> action) {
            Effects out = begin();
            action.accept(transport);
            transport.flush();
            execute(out);
        }

        void handle(Input input) {
            act(t -> t.handle(input));
        }

        /** Closes the transport at the end of an input. */
        void closeAfter(Runnable action) {
            Effects out = begin();
            action.run();
            transport.close();
            nodes.remove(this);
            execute(out);
            alarm.cancel();
        }

        <E extends Effect> List<E> effects(Class<E> type) {
            return effects.stream().filter(type::isInstance).map(type::cast).toList();
        }

        private Effects begin() {
            Effects out = new Effects();
            transport.begin(network.nowNanos(), out, self, members.size());
            return out;
        }

        private void execute(Effects out) {
            effects.addAll(out.list());
            alarm.ringBy(transport.nextDeadlineNanos());
            for (Effect effect : out.list()) {
                switch (effect) {
                    case Effect.SendDatagram(Address to, ByteBuffer packet) -> {
                        if (!losesUdpTo.test(nodeAt(to)))
                            deliver(HOP, nodeAt(to), new Input.Datagram(address(), copy(packet)));
                    }
                    case Effect.OpenStream(long id, Address to, long timeoutNanos) ->
                        connect(id, nodeAt(to), timeoutNanos);
                    case Effect.WriteStream(long id, ByteBuffer bytes) -> transmit(id, copy(bytes));
                    case Effect.CloseStream(long id) -> disconnect(id);
                    default -> {}
                }
            }
        }

        private static ByteBuffer copy(ByteBuffer bytes) {
            return ByteBuffer.wrap(Encoded.copyOf(bytes).bytes());
        }

        private void connect(long id, Node to, long timeoutNanos) {
            if (losesTcpTo.test(to)) {
                deliver(timeoutNanos, this, new Input.StreamClosed(id, CloseReason.TIMED_OUT));
            } else if (to.refusesTcp) {
                deliver(HOP, this, new Input.StreamClosed(id, CloseReason.REFUSED));
            } else {
                Socket accepted = new Socket(to, --lastAcceptedId);
                otherEnds.put(new Socket(this, id), accepted);
                otherEnds.put(accepted, new Socket(this, id));
                deliver(connectNanos, to, new Input.StreamAccepted(accepted.id, address()));
                deliver(connectNanos, this, new Input.StreamConnected(id));
            }
        }

        private void transmit(long id, ByteBuffer bytes) {
            Socket other = Objects.requireNonNull(otherEnds.get(new Socket(this, id)));
            onWrite.accept(bytes);
            if (bytes.remaining() > maxWriteBytes) bytes.limit(bytes.limit() - 1);
            if (!losesTcpTo.test(other.node)) deliver(HOP, other.node, new Input.StreamBytes(other.id, bytes));
        }

        private void disconnect(long id) {
            deliver(HOP, this, new Input.StreamClosed(id, CloseReason.LOCAL));
            Socket other = otherEnds.get(new Socket(this, id));
            if (other != null && !losesTcpTo.test(other.node))
                deliver(HOP, other.node, new Input.StreamClosed(other.id, CloseReason.REMOTE));
        }

        @Override
        public Encodable decode(int type, ByteBuffer fields) {
            return Encoded.copyOf(fields);
        }

        @Override
        public void onMessage(TypedMessage message, Source from) {
            received.add(message.message().sizeBytes());
            onMessage.accept(from);
        }

        @Override
        public void onSendFailed(Address peer) {
            failures.add(peer);
        }

        @Override
        public void onExchangeFailed(Address peer, int id, CloseReason reason) {
            failures.add(peer);
        }

        @Override
        public boolean isCongested() {
            return isCongested;
        }

        @Override
        public @Nullable Member memberAt(Address address) {
            return members.get(address);
        }

        @Override
        public List<Address> sampleRelays(int count) {
            return members.keySet().stream()
                    .filter(a -> !a.equals(address()))
                    .limit(count)
                    .toList();
        }

        @Override
        public void piggyback(Predicate<TypedMessage> packer) {
            onPiggyback.accept(packer);
        }
    }
}
