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

    static int run(Invocation call) {
        call.flags.with("verbose", false);
        if (!call.parse()) return Invocation.FAILURE;
        return call.withClient("", client -> {
            CountDownLatch interrupted = Invocation.onInterrupt(client::close);
            try {
                return test(client, call);
            } catch (UserError failure) {
                return call.fail(interrupted.getCount() == 0 ? "Test interrupted" : failure.reason());
            }
        });
    }

    private static int test(RpcClient client, Invocation call) throws UserError {
        List<RpcMember> members;
        try {
            members =
                    client.call(new RpcRequest.Members(), RpcBody.Members.class).members();
        } catch (UserError failure) {
            return call.fail("Error getting members: " + failure.reason());
        }
        Set<String> live = new TreeSet<>();
        for (RpcMember member : members) if (member.status().equals("alive")) live.add(member.name());
        printLine(call, "Total members: " + members.size() + ", live members: " + live.size());
        long seq;
        try {
            seq = client.open(new RpcRequest.Query(null, null, true, 0, 0, PING, null));
        } catch (UserError failure) {
            return call.fail("Error sending query: " + failure.reason());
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
        return report(call, live, from, acks.size(), from.size() < acks.size());
    }

    private static int report(Invocation call, Set<String> live, Set<String> from, int acks, boolean duplicates) {
        Set<String> missing = new TreeSet<>(live);
        missing.removeAll(from);
        Set<String> notLive = new TreeSet<>(from);
        notLive.removeAll(live);
        boolean reachable = acks == live.size() && !duplicates;
        if (call.json()) {
            call.ui()
                    .output(GoJson.of(Map.of(
                            "live", List.copyOf(live),
                            "acks", List.copyOf(from),
                            "missing", List.copyOf(missing),
                            "not_live", List.copyOf(notLive),
                            "reachable", reachable)));
            return reachable ? Invocation.SUCCESS : Invocation.FAILURE;
        }
        if (duplicates) printLine(call, "Received duplicate acks: make sure that node names are unique.");
        if (acks == live.size()) {
            printLine(call, "Successfully contacted all live nodes");
            return reachable ? Invocation.SUCCESS : Invocation.FAILURE;
        }
        boolean more = acks > live.size();
        printLine(
                call,
                more
                        ? "Received more acks than live nodes! Acks from non-live nodes:"
                        : "Received less acks than live nodes! Missing acks from:");
        for (String name : more ? notLive : missing) printLine(call, "\t" + name);
        printLine(
                call,
                more
                        ? "Members marked as failed are responding: check for packet loss."
                        : "Members marked as alive are not responding: check that UDP and TCP reach their advertised"
                                + " addresses.");
        return Invocation.FAILURE;
    }

    private static void printLine(Invocation call, String line) {
        if (!call.json()) call.ui().output(line);
    }
}
