package dev.grapevine.serf.agent;

import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** {@code serf keys}. */
final class KeysCommand {
    /** The start, success and failure messages of each operation. */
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

        private final String startMessage;
        private final String successMessage;
        private final String errorPrefix;

        Operation(String startMessage, String successMessage, String errorPrefix) {
            this.startMessage = startMessage;
            this.successMessage = successMessage;
            this.errorPrefix = errorPrefix;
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

    static int run(Invocation call) {
        call.flags.with("install", "").with("use", "").with("remove", "").with("list", false);
        if (!call.parse()) return Invocation.FAILURE;
        call.useKeysPrefixes();
        Operation selected = call.flags.bool("list") ? Operation.LIST : null;
        String key = "";
        for (Operation operation : List.of(Operation.INSTALL, Operation.USE, Operation.REMOVE)) {
            String value = call.flags.string(operation.name().toLowerCase(Locale.ROOT));
            if (value.isEmpty()) continue;
            if (selected != null) return call.fail("Only one of -install, -use, -remove, or -list allowed");
            selected = operation;
            key = value;
        }
        if (selected == null) {
            if (call.json()) return call.fail("one of -install, -use, -remove or -list is needed");
            call.ui().error(call.command.usage());
            return Invocation.FAILURE;
        }
        Operation operation = selected;
        RpcRequest request = selected.request(key);
        return call.withClient(selected.errorPrefix, client -> {
            if (!call.json()) call.ui().info(operation.startMessage);
            RpcClient.Reply reply = client.exchange(request);
            RpcBody.Keys response = (RpcBody.Keys) reply.body();
            if (!reply.error().isEmpty()) return failed(operation, reply.error(), response, call);
            return succeeded(operation, Objects.requireNonNull(response), call);
        });
    }

    private static int succeeded(Operation operation, RpcBody.Keys response, Invocation call) {
        Map<String, Long> keys = response.keys() == null ? Map.of() : new TreeMap<>(response.keys());
        if (call.json()) return call.succeed(null, "members", response.numNodes(), "keys", keys);
        call.ui().info(operation.successMessage);
        if (operation != Operation.LIST) return Invocation.SUCCESS;
        call.ui().output("");
        List<List<String>> rows = new ArrayList<>();
        keys.forEach((key, count) -> rows.add(List.of(key, "[" + count + "/" + response.numNodes() + "]")));
        call.ui().output(Columns.of(rows));
        return Invocation.SUCCESS;
    }

    private static int failed(Operation operation, String error, RpcBody.@Nullable Keys response, Invocation call) {
        Map<String, String> messages =
                response == null || response.messages() == null ? Map.of() : new TreeMap<>(response.messages());
        if (call.json()) {
            call.ui().output(GoJson.of(GoJson.object("error", operation.errorPrefix + error, "messages", messages)));
            return Invocation.FAILURE;
        }
        if (!messages.isEmpty()) {
            List<List<String>> rows = new ArrayList<>();
            messages.forEach((node, message) -> rows.add(List.of("failed:", node, message)));
            call.ui().error(Columns.of(rows));
        }
        call.ui().error("");
        return call.fail(operation.errorPrefix + error);
    }
}
