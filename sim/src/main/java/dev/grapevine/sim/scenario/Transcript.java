package dev.grapevine.sim.scenario;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.sim.DropReason;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.stack.NodeMachine;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/** Logs a run as text, one line per event: the time in seconds, the node, and its input, effect or fault. */
public final class Transcript implements Observer {
    private final Consumer<String> lines;
    private final int onlyHost;
    private final Map<Address, String> names = new HashMap<>(); // of the hosts seen so far

    /**
     * @param lines receives each line
     * @param onlyHost the only host to write about; -1 for all
     */
    public Transcript(Consumer<String> lines, int onlyHost) {
        this.lines = lines;
        this.onlyHost = onlyHost;
    }

    @Override
    public void handling(long atNanos, Host host, Input input) {
        switch (input) {
            case Input.Datagram(Address from, var packet) ->
                line(atNanos, host, "receives from " + name(from) + ": " + packet(host, packet));
            case Input.StreamAccepted(long stream, Address from) ->
                line(atNanos, host, "stream " + stream + " from " + name(from));
            case Input.StreamConnected(long stream) -> line(atNanos, host, "stream " + stream + " connected");
            case Input.StreamBytes(long stream, var bytes) ->
                line(atNanos, host, "stream " + stream + " delivers " + bytes.remaining() + " bytes");
            case Input.StreamClosed(long stream, var reason) ->
                line(atNanos, host, "stream " + stream + " closed: " + reason);
            case Input.CommandReceived(long id, var command) ->
                line(atNanos, host, "command " + command.getClass().getSimpleName());
            case Input.Paused(long pausedNanos) ->
                line(atNanos, host, "was paused for %.3f s".formatted(pausedNanos / 1e9));
            case Input.Resolved(String name, int port, var addresses) ->
                line(atNanos, host, name + " resolved to " + addresses);
            case Input.Tick tick -> {}
            case Input.WallClock clock -> {}
            case Input.StreamSecured secured -> {}
            case Input.StreamDrained drained -> {}
            case Input.StreamEnded ended -> {}
        }
    }

    @Override
    public void performing(long atNanos, Host host, Effect effect) {
        switch (effect) {
            case Effect.SendDatagram(Address to, var packet) ->
                line(atNanos, host, "sends to " + name(to) + ": " + packet(host, packet));
            case Effect.OpenStream(long stream, Address to, long timeout) ->
                line(atNanos, host, "opens stream " + stream + " to " + name(to));
            case Effect.Publish(Event event) -> line(atNanos, host, "* " + describe(event));
            case Effect.Reject reject -> line(atNanos, host, "rejects: " + reject.message());
            default -> {} // the receiver of a stream shows what was written
        }
    }

    @Override
    public void dropped(long atNanos, Host from, Address to, int sizeBytes, DropReason reason) {
        line(atNanos, from, "drops " + sizeBytes + " bytes to " + name(to) + ": " + reason);
    }

    @Override
    public void hostEvent(long atNanos, Host host, String text) {
        line(atNanos, host, "! " + text);
    }

    private static String packet(Host host, ByteBuffer packet) {
        return host.machine() instanceof NodeMachine node ? PacketText.of(packet, node) : packet.remaining() + " bytes";
    }

    private String name(Address address) {
        return names.getOrDefault(address, address.toString());
    }

    private void line(long atNanos, Host host, String text) {
        names.put(host.address(), NodeFactory.name(host.index()));
        if (onlyHost >= 0 && host.index() != onlyHost) return;
        lines.accept(String.format(Locale.ROOT, "%12.6f %-6s %s", atNanos / 1e9, NodeFactory.name(host.index()), text));
    }

    private String describe(Event event) {
        return switch (event) {
            case MembershipEvent.MemberChanged(var kind, Member member, var before, var evidence) ->
                member.name() + " " + kind.name().toLowerCase(Locale.ROOT) + ": " + evidence.reason() + " (incarnation "
                        + member.incarnation()
                        + (evidence.receivedFrom() == null ? "" : ", from " + name(evidence.receivedFrom()))
                        + (evidence.source().isEmpty() || evidence.source().equals(member.name())
                                ? ""
                                : ", reported by " + evidence.source())
                        + (evidence.confirmers().isEmpty() ? "" : ", confirmed by " + evidence.confirmers()) + ")";
            case Rumor rumor ->
                "receives rumor " + rumor.id() + " of " + rumor.origin() + " from " + name(rumor.from()) + " after "
                        + rumor.hops() + " hops";
            default -> EventText.of(event);
        };
    }
}
