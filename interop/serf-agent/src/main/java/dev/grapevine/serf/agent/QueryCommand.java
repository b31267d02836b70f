package dev.grapevine.serf.agent;

import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcRequest;
import dev.grapevine.serf.types.Bytes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;

/** {@code serf query}. */
final class QueryCommand {
    private QueryCommand() {}

    static int run(Invocation call) throws UserError {
        call.flags.list("node").list("tag").with("timeout", Duration.ZERO).with("no-ack", false);
        call.flags.with("format", "text").with("relay-factor", 0L);
        if (!call.parse()) return Invocation.FAILURE;
        Map<String, String> tags = Invocation.tags(call.flags.strings("tag"));
        List<String> arguments = call.flags.positional();
        if (arguments.isEmpty()) return call.usageError("A query name must be specified.");
        if (arguments.size() > 2)
            return call.usageError("Too many command line arguments. Only a name and payload must be specified.");
        long relay = call.flags.number("relay-factor");
        if (relay < 0 || relay > 255) return call.fail("Relay factor must be between 0 and 255");
        List<String> nodes = call.flags.strings("node");
        var query = new RpcRequest.Query(
                nodes.isEmpty() ? null : nodes,
                tags,
                !call.flags.bool("no-ack"),
                (int) relay,
                call.flags.number("timeout"),
                arguments.get(0),
                arguments.size() == 2 ? Bytes.utf8(arguments.get(1)) : null);
        return call.withClient("Error sending query: ", client -> {
            CountDownLatch interrupted = Invocation.onInterrupt(client::close);
            String format = call.json() ? "json" : call.flags.string("format");
            if (!format.equals("text") && !format.equals("json")) return call.fail("Invalid format: " + format);
            try {
                return runQuery(client, query, format.equals("json"), call.ui());
            } catch (UserError failure) {
                if (interrupted.getCount() == 0) return Invocation.FAILURE;
                throw failure;
            }
        });
    }

    private static int runQuery(RpcClient client, RpcRequest.Query query, boolean json, Ui ui) throws UserError {
        long seq = client.open(query);
        if (!json) ui.output("Query '" + query.name() + "' dispatched");
        List<String> acks = new ArrayList<>();
        List<String> payloads = new ArrayList<>();
        Map<String, String> responses = new TreeMap<>();
        client.records(seq, record -> {
            if (record.type().equals(RpcBody.QueryRecord.ACK)) {
                acks.add(record.from());
                if (!json) ui.info("Ack from '" + record.from() + "'");
            } else {
                String text = record.payload() == null ? "" : record.payload().asString();
                payloads.add(text);
                responses.put(record.from(), text);
                if (!json) ui.info("Response from '" + record.from() + "': " + stripNewline(text));
            }
        });
        if (json) {
            ui.output(GoJson.of(GoJson.object("Acks", acks.isEmpty() ? null : acks, "Responses", responses)));
            return Invocation.SUCCESS;
        }
        if (query.requestAck()) ui.output("Total Acks: " + acks.size());
        ui.output("Total Responses: " + payloads.size());
        return Invocation.SUCCESS;
    }

    private static String stripNewline(String text) {
        return text.endsWith("\n") ? text.substring(0, text.length() - 1) : text;
    }
}
