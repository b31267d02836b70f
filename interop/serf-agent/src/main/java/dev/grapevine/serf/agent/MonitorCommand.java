package dev.grapevine.serf.agent;

import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcRequest;
import dev.grapevine.serf.types.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/** {@code serf monitor}. */
final class MonitorCommand {
    private MonitorCommand() {}

    static int run(Invocation call) {
        call.flags.with("log-level", "INFO");
        if (!call.parse()) return Invocation.FAILURE;
        return call.withClient("", client -> {
            CountDownLatch interrupted = Invocation.onInterrupt(client::close);
            try {
                client.send(new RpcRequest.Stream("*"));
                long monitor = client.send(new RpcRequest.Monitor(call.flags.string("log-level")));
                return follow(client, monitor, call);
            } catch (UserError e) {
                if (interrupted.getCount() == 0) return Invocation.SUCCESS;
                if (call.json()) return call.fail("the agent ended the stream");
                call.ui().info("");
                call.ui()
                        .output("Remote side ended the monitor! This usually means that the\n"
                                + "remote side has exited or crashed.");
                return Invocation.FAILURE;
            }
        });
    }

    private static int follow(RpcClient client, long monitor, Invocation call) throws UserError {
        while (true) {
            RpcClient.Reply reply = client.next();
            if (!reply.error().isEmpty()) {
                String kind = reply.seq() == monitor ? "monitor" : "stream";
                return call.fail("Error starting " + kind + ": " + reply.error());
            }
            if (reply.body() instanceof RpcBody.Log line) {
                if (call.json()) call.ui().output(GoJson.line(Map.of("Log", line.log())));
                else call.ui().info(line.log());
            } else if (reply.body() instanceof Record event) {
                Map<String, @Nullable Object> fields = RecordCodec.toMap(event);
                if (call.json()) {
                    call.ui().output(GoJson.line(printable(fields)));
                } else {
                    call.ui().info("Event Info:");
                    fields.forEach((key, value) -> call.ui().info("\t" + key + ": " + goSyntax(value)));
                }
            }
        }
    }

    /** Formats a value as Go's {@code %#v} does after MessagePack decoding. */
    private static String goSyntax(@Nullable Object value) {
        return switch (value) {
            case null -> "<nil>";
            case String text -> GoFlags.quoted(text);
            // Numbers from 128 on arrive in the unsigned formats, which Go prints in hexadecimal.
            case Long number -> number >= 0 && number < 0x80 ? number.toString() : "0x" + Long.toHexString(number);
            case Bytes bytes -> "[]byte{" + hex(bytes) + "}";
            case List<?> list -> {
                List<String> parts = new ArrayList<>();
                for (Object element : list) parts.add(nested(element));
                yield "[]interface {}{" + String.join(", ", parts) + "}";
            }
            case Map<?, ?> map -> {
                List<String> parts = new ArrayList<>();
                map.forEach((key, element) -> parts.add(nested(key) + ":" + nested(element)));
                yield "map[interface {}]interface {}{" + String.join(", ", parts) + "}";
            }
            default -> value.toString();
        };
    }

    private static String nested(@Nullable Object value) {
        if (value == null) return "interface {}(nil)";
        return value instanceof Bytes bytes ? "[]uint8{" + hex(bytes) + "}" : goSyntax(value);
    }

    private static String hex(Bytes bytes) {
        List<String> octets = new ArrayList<>();
        for (int i = 0; i < bytes.size(); i++) octets.add("0x" + Integer.toHexString(bytes.at(i)));
        return String.join(", ", octets);
    }

    /** Converts a value for JSON output: bytes become strings and addresses are formatted. */
    private static @Nullable Object printable(@Nullable Object value) {
        return switch (value) {
            case null -> null;
            case Bytes bytes -> bytes.asString();
            case List<?> list -> list.stream().map(MonitorCommand::printable).toList();
            case Map<?, ?> map -> {
                Map<String, @Nullable Object> copy = new LinkedHashMap<>();
                map.forEach((key, element) -> copy.put(
                        (String) key, key.equals("Addr") && element instanceof Bytes ip ? ip(ip) : printable(element)));
                yield copy;
            }
            default -> value;
        };
    }

    private static String ip(Bytes bytes) {
        return bytes.size() == 4 || bytes.size() == 16
                ? dev.grapevine.core.Address.of(bytes.array(), 0).host()
                : bytes.toHex();
    }
}
