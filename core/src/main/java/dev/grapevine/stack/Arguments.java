package dev.grapevine.stack;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Tags;
import dev.grapevine.ring.RingMembers;
import dev.grapevine.rpc.RpcMessage;
import dev.grapevine.wire.Wire;
import java.util.Map;
import java.util.Optional;

/** Checks the arguments that several features take. Each method throws {@link IllegalArgumentException} for an invalid one. */
public final class Arguments {
    private Arguments() {}

    public static String memberName(String name) {
        Wire.checkName("member name", name, Member.MAX_NAME_BYTES);
        return name;
    }

    /** Limits the name to that of an RPC method, since requests to the owner of a key use it as one. */
    public static String ringName(String name) {
        Wire.checkName("ring name", name, RpcMessage.MAX_HANDLER_BYTES);
        return name;
    }

    public static String ringKey(String key) {
        Wire.checkName("key", key, RpcMessage.MAX_KEY_BYTES);
        return key;
    }

    /** Checks a node's own tags. */
    public static Tags tags(Map<String, String> values) {
        Tags tags = Tags.of(values);
        Optional<String> error = RingMembers.weightError(tags);
        if (error.isPresent()) throw new IllegalArgumentException(error.get());
        return tags;
    }
}
