package dev.grapevine.serf;

import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.memberlist.Versions;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Remembers nodes that were reaped lately. A peer that has not noticed may still call them alive. Its word is not
 * enough to bring them back, see {@link MergeRules}.
 */
final class Graveyard {
    private static final int MAX_NODES = 8192;
    private static final int MAX_NAME_CHARS = 255;

    private final Map<String, PushPull.NodeState> nodes = new LinkedHashMap<>();

    /** Remembers the node's highest incarnation. Forgets the oldest node if there are too many. */
    void bury(PushPull.NodeState node) {
        if (node.name().length() > MAX_NAME_CHARS || Versions.of(node.vsn()) == null) return;
        PushPull.NodeState before = nodes.remove(node.name());
        boolean older = before != null && before.incarnation() > node.incarnation();
        nodes.put(node.name(), older ? before : node.withoutMeta());
        if (nodes.size() > MAX_NODES) nodes.remove(nodes.keySet().iterator().next());
    }

    /**
     * The reaped node of this name, if an alive message with this incarnation may be an echo of it, or of a restarted
     * node that does not know of it; else null.
     */
    PushPull.@Nullable NodeState get(String name, long incarnation) {
        PushPull.NodeState buried = nodes.get(name);
        return buried != null && incarnation <= buried.incarnation() ? buried : null;
    }

    void forget(String name) {
        nodes.remove(name);
    }
}
