package dev.grapevine.serf.agent;

import dev.grapevine.core.Address;
import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcMember;
import dev.grapevine.serf.rpc.RpcRequest;
import dev.grapevine.serf.types.Bytes;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** {@code serf members}. */
final class MembersCommand {
    private MembersCommand() {}

    static int run(Invocation call) throws UserError {
        call.flags.with("detailed", false).with("role", "").with("status", "").with("format", "text");
        call.flags.list("tag").with("name", "");
        if (!call.parse()) return Invocation.FAILURE;
        List<String> pairs = new ArrayList<>(call.flags.strings("tag"));
        if (!call.flags.string("role").isEmpty()) {
            if (!call.json()) call.ui().output("Deprecation warning: 'Role' has been replaced with 'Tags'");
            pairs.add("role=" + call.flags.string("role"));
        }
        Map<String, String> tags = Invocation.tags(pairs);
        return call.withClient("Error retrieving members: ", client -> {
            RpcRequest request =
                    new RpcRequest.MembersFiltered(tags, call.flags.string("status"), call.flags.string("name"));
            List<RpcMember> members =
                    client.call(request, RpcBody.Members.class).members();
            return call.formatted(json(members), text(members, call.flags.bool("detailed")));
        });
    }

    private static String text(List<RpcMember> members, boolean detailed) {
        List<List<String>> rows = new ArrayList<>();
        for (RpcMember member : members) {
            List<String> pairs = new ArrayList<>();
            if (member.tags() != null) member.tags().forEach((key, value) -> pairs.add(key + "=" + value));
            List<String> row =
                    new ArrayList<>(List.of(member.name(), address(member), member.status(), String.join(",", pairs)));
            if (detailed) {
                row.add("Protocol Version: " + member.delegateCur());
                row.add("Available Protocol Range: [" + member.delegateMin() + ", " + member.delegateMax() + "]");
            }
            rows.add(row);
        }
        return Columns.of(rows).strip();
    }

    private static String json(List<RpcMember> members) {
        List<Object> list = new ArrayList<>();
        for (RpcMember member : members) {
            Map<String, @Nullable Object> fields = new LinkedHashMap<>();
            fields.put("name", member.name());
            fields.put("addr", address(member));
            fields.put("port", member.port());
            fields.put("tags", member.tags() == null ? null : new TreeMap<>(member.tags()));
            fields.put("status", member.status());
            fields.put(
                    "protocol",
                    GoJson.object(
                            "max", member.delegateMax(), "min", member.delegateMin(), "version", member.delegateCur()));
            list.add(fields);
        }
        return GoJson.of(GoJson.object("members", list.isEmpty() ? null : list)); // Serf prints null for an empty list
    }

    private static String address(RpcMember member) {
        Bytes ip = member.addr();
        if (ip == null || ip.size() != 4 && ip.size() != 16) return ":" + member.port();
        return Address.of(ip.array(), member.port()).toString();
    }
}
