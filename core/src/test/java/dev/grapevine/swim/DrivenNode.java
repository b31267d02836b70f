package dev.grapevine.swim;

import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static dev.grapevine.swim.Members.random;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Membership.Effect;
import dev.grapevine.swim.Membership.Input;
import dev.grapevine.swim.Message.Update;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/** Drives the membership protocol of n0 in virtual time and records its effects. Its peers ack unless silenced. */
final class DrivenNode {
    static final MembershipSettings LAN = MembershipSettings.of(Profile.LAN);
    static final long INTERVAL = LAN.probeIntervalNanos();

    final Membership membership;
    final List<Effect> effects = new ArrayList<>();
    private final Set<Address> silent = new HashSet<>();
    private long nowNanos;

    DrivenNode(Member self, MembershipSettings settings) {
        membership = new Membership(self, settings, random(1));
    }

    /** Returns a node that knows the members n1 to n{@code peers}. */
    static DrivenNode withPeers(int peers) {
        DrivenNode node = new DrivenNode(member(0), LAN);
        for (int id = 1; id <= peers; id++) node.learnOf(member(id));
        return node;
    }

    long nowNanos() {
        return nowNanos;
    }

    void silence(int id) {
        silent.add(address(id));
    }

    void learnOf(Member member) {
        receive(member.address(), new Update.Alive(member, 0));
    }

    void receive(Address from, Message message) {
        handle(new Input.Received(ReturnAddress.datagram(from), message));
    }

    void command(MemberCommand command) {
        handle(new Input.CommandReceived(command));
    }

    void handle(Input input) {
        List<Effect> output = new ArrayList<>();
        membership.handle(input, nowNanos, output);
        effects.addAll(output);
        for (Effect effect : output)
            if (effect instanceof Effect.Send(ReturnAddress to, Message.Ping ping) && !silent.contains(to.address()))
                receive(to.address(), new Message.Ack(ping.sequence(), 0));
    }

    void runFor(long nanos) {
        long endNanos = nowNanos + nanos;
        while (membership.nextDeadlineNanos() <= endNanos) step();
        nowNanos = endNanos;
    }

    /** Runs until the condition holds, which must take less than 100 probe intervals. */
    void runUntil(Predicate<DrivenNode> condition) {
        long endNanos = nowNanos + 100 * INTERVAL;
        while (!condition.test(this)) {
            assertThat(nowNanos).as("time until the condition holds").isLessThan(endNanos);
            step();
        }
    }

    private void step() {
        nowNanos = Math.max(nowNanos, membership.nextDeadlineNanos());
        handle(new Input.Tick());
    }

    /** Runs until the node probes a silenced member over TCP, and returns the sequence number of that probe. */
    int awaitTcpProbe() {
        runUntil(node -> !node.effects(Effect.SendByStream.class).isEmpty());
        return effects(Effect.SendByStream.class).getLast().sequence();
    }

    Status status(int id) {
        return Objects.requireNonNull(membership.member(member(id).name())).status();
    }

    <T extends Effect> List<T> effects(Class<T> type) {
        return effects.stream().filter(type::isInstance).map(type::cast).toList();
    }

    <T extends MembershipEvent> List<T> events(Class<T> type) {
        return effects(Effect.Publish.class).stream()
                .map(Effect.Publish::event)
                .filter(type::isInstance)
                .map(type::cast)
                .toList();
    }

    <T extends Message> List<T> sentTo(Address to, Class<T> type) {
        return effects(Effect.Send.class).stream()
                .filter(send -> send.to().address().equals(to))
                .map(Effect.Send::message)
                .filter(type::isInstance)
                .map(type::cast)
                .toList();
    }

    /** Returns the datagrams of this type, to any peer. */
    <T extends Message> List<T> sent(Class<T> type) {
        return effects(Effect.Send.class).stream()
                .map(Effect.Send::message)
                .filter(type::isInstance)
                .map(type::cast)
                .toList();
    }

    /** Forgets the effects so far, and empties the gossip queue as sending would. */
    void clear() {
        effects.clear();
        membership.queue().drain(update -> true, 1);
    }

    void hearSuspicion(int id, int reporter) {
        receive(address(reporter), new Update.Suspect("n" + id, member(id).generation(), 0, "n" + reporter, 0));
    }

    /** Raises the local health score to 4 by pauses. */
    void overload() {
        for (int i = 0; i < 2; i++) handle(new Input.Paused(INTERVAL));
    }
}
