package dev.grapevine.serf.agent;

import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** {@code serf keys}. */
final class KeysCommand {
    /** The texts that each operation prints before, after, and when it fails. */
    private enum Operation {
        LIST(
                "Asking all members for installed keys...",
                "Keys gathered, listing cluster keys...",
                "Failed to gather member keys: "),
        INSTALL("Installing key on all members...", "Successfully installed key!", "Error installing key: "),
        USE(
                "Changing primary key on all members...",
                "Successfully changed primary key!",
                "Error changing primary key: "),
        REMOVE("Removing key on all members...", "Successfully removed key!", "Error removing key: ");

        private final String before;
        private final String after;
        private final String failed;

        Operation(String before, String after, String failed) {
            this.before = before;
            this.after = after;
            this.failed = failed;
        }

        private RpcRequest request(String key) {
            return switch (this) {
                case LIST -> new RpcRequest.ListKeys();
                case INSTALL -> new RpcRequest.InstallKey(key);
                case USE -> new RpcRequest.UseKey(key);
                case REMOVE -> new RpcRequest.RemoveKey(key);
            };
        }
    }

    private KeysCommand() {}

    static int run(ClientCall call) {
        call.flags.with("install", "").with("use", "").with("remove", "").with("list", false);
        if (!call.parse()) return ClientCall.FAILED;
        call.useKeysPrefixes();
        Operation wanted = call.flags.bool("list") ? Operation.LIST : null;
        String key = "";
        for (Operation operation : List.of(Operation.INSTALL, Operation.USE, Operation.REMOVE)) {
            String given = call.flags.text(operation.name().toLowerCase(Locale.ROOT));
            if (given.isEmpty()) continue;
            if (wanted != null) return call.fail("Only one of -install, -use, -remove, or -list allowed");
            wanted = operation;
            key = given;
        }
        if (wanted == null) {
            if (call.json()) return call.fail("one of -install, -use, -remove or -list is needed");
            call.ui().error(call.command.usage());
            return ClientCall.FAILED;
        }
        Operation operation = wanted;
        RpcRequest request = wanted.request(key);
        return call.talk(wanted.failed, client -> {
            if (!call.json()) call.ui().info(operation.before);
            RpcClient.Reply reply = client.exchange(request);
            RpcBody.Keys answer = (RpcBody.Keys) reply.body();
            if (!reply.error().isEmpty()) return failed(operation, reply.error(), answer, call);
            return succeeded(operation, Objects.requireNonNull(answer), call);
        });
    }

    private static int succeeded(Operation operation, RpcBody.Keys answer, ClientCall call) {
        Map<String, Long> keys = answer.keys() == null ? Map.of() : new TreeMap<>(answer.keys());
        if (call.json()) return call.done(null, "members", answer.numNodes(), "keys", keys);
        call.ui().info(operation.after);
        if (operation != Operation.LIST) return ClientCall.DONE;
        call.ui().output("");
        List<List<String>> rows = new ArrayList<>();
        keys.forEach((key, count) -> rows.add(List.of(key, "[" + count + "/" + answer.numNodes() + "]")));
        call.ui().output(Columns.of(rows));
        return ClientCall.DONE;
    }

    private static int failed(Operation operation, String error, RpcBody.@Nullable Keys answer, ClientCall call) {
        Map<String, String> messages =
                answer == null || answer.messages() == null ? Map.of() : new TreeMap<>(answer.messages());
        if (call.json()) {
            Map<String, Object> document = new LinkedHashMap<>();
            document.put("error", operation.failed + error);
            document.put("messages", messages);
            call.ui().output(GoJson.of(document));
            return ClientCall.FAILED;
        }
        if (!messages.isEmpty()) {
            List<List<String>> rows = new ArrayList<>();
            messages.forEach((node, message) -> rows.add(List.of("failed:", node, message)));
            call.ui().error(Columns.of(rows));
        }
        call.ui().error("");
        return call.fail(operation.failed + error);
    }
}
