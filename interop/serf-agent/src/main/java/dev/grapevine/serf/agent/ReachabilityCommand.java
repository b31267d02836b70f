package dev.grapevine.serf.agent;

import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcMember;
import dev.grapevine.serf.rpc.RpcRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;

/** {@code serf reachability}. */
final class ReachabilityCommand {
    private static final String PING = "_serf_ping";

    private ReachabilityCommand() {}

    static int run(ClientCall call) {
        call.flags.with("verbose", false);
        if (!call.parse()) return ClientCall.FAILED;
        return call.talk("", client -> {
            CountDownLatch interrupted = ClientCall.interrupts(client::close);
            try {
                return test(client, call);
            } catch (UserError failure) {
                return call.fail(interrupted.getCount() == 0 ? "Test interrupted" : failure.why());
            }
        });
    }

    private static int test(RpcClient client, ClientCall call) throws UserError {
        List<RpcMember> members;
        try {
            members =
                    client.ask(new RpcRequest.Members(), RpcBody.Members.class).members();
        } catch (UserError failure) {
            return call.fail("Error getting members: " + failure.why());
        }
        Set<String> live = new TreeSet<>();
        for (RpcMember member : members) if (member.status().equals("alive")) live.add(member.name());
        printLine(call, "Total members: " + members.size() + ", live members: " + live.size());
        long seq;
        try {
            seq = client.open(new RpcRequest.Query(null, null, true, 0, 0, PING, null));
        } catch (UserError failure) {
            return call.fail("Error sending query: " + failure.why());
        }
        printLine(call, "Starting reachability test...");
        boolean verbose = call.flags.bool("verbose");
        long start = System.nanoTime();
        AtomicLong last = new AtomicLong(start);
        List<String> acks = new ArrayList<>();
        client.records(seq, record -> {
            if (!record.type().equals(RpcBody.QueryRecord.ACK)) return;
            last.set(System.nanoTime());
            if (verbose) printLine(call, "\tAck from '" + record.from() + "'");
            if (acks.contains(record.from())) printLine(call, "Duplicate response from '" + record.from() + "'");
            acks.add(record.from());
        });
        if (verbose)
            printLine(
                    call,
                    String.format(
                            Locale.ROOT,
                            "Query time: %.2f sec, time to last response: %.2f sec",
                            (System.nanoTime() - start) / 1e9,
                            (last.get() - start) / 1e9));
        Set<String> from = new TreeSet<>(acks);
        return verdict(call, live, from, acks.size(), from.size() < acks.size());
    }

    private static int verdict(ClientCall call, Set<String> live, Set<String> from, int acks, boolean twice) {
        Set<String> missing = new TreeSet<>(live);
        missing.removeAll(from);
        Set<String> strangers = new TreeSet<>(from);
        strangers.removeAll(live);
        boolean good = acks == live.size() && !twice;
        if (call.json()) {
            call.ui()
                    .output(GoJson.of(Map.of(
                            "live", List.copyOf(live),
                            "acks", List.copyOf(from),
                            "missing", List.copyOf(missing),
                            "not_live", List.copyOf(strangers),
                            "reachable", good)));
            return good ? ClientCall.DONE : ClientCall.FAILED;
        }
        if (twice) printLine(call, "One name answered twice: make sure that node names are unique.");
        if (acks == live.size()) {
            printLine(call, "Successfully contacted all live nodes");
            return good ? ClientCall.DONE : ClientCall.FAILED;
        }
        boolean more = acks > live.size();
        printLine(
                call,
                more
                        ? "Received more acks than live nodes! Acks from non-live nodes:"
                        : "Received less acks than live nodes! Missing acks from:");
        for (String name : more ? strangers : missing) printLine(call, "\t" + name);
        printLine(
                call,
                more
                        ? "Members that answer are believed dead: look for packets that get lost on the way."
                        : "Members believed alive do not answer: check that UDP and TCP reach their advertised"
                                + " addresses.");
        return ClientCall.FAILED;
    }

    private static void printLine(ClientCall call, String line) {
        if (!call.json()) call.ui().output(line);
    }
}
