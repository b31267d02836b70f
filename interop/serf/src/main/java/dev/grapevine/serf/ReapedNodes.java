package dev.grapevine.serf;

import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.types.Versions;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Remembers recently reaped nodes. A peer with stale state may still gossip them as alive, which must not be enough to
 * bring them back; see {@link MergeRules}.
 */
final class ReapedNodes {
    private static final int MAX_NODES = 8192;
    private static final int MAX_NAME_CHARS = 255;

    private final Map<String, PushPull.NodeState> nodes = new LinkedHashMap<>();

    /** Records the node with its highest incarnation, evicting the oldest entry if the table is full. */
    void add(PushPull.NodeState node) {
        if (node.name().length() > MAX_NAME_CHARS || Versions.of(node.vsn()) == null) return;
        PushPull.NodeState previous = nodes.remove(node.name());
        boolean older = previous != null && previous.incarnation() > node.incarnation();
        nodes.put(node.name(), older ? previous : node.withoutMeta());
        if (nodes.size() > MAX_NODES) nodes.remove(nodes.keySet().iterator().next());
    }

    /**
     * Returns the reaped node with this name if an alive message with this incarnation may be stale, or may come from a
     * restarted node that is unaware of it; otherwise null.
     */
    PushPull.@Nullable NodeState get(String name, long incarnation) {
        PushPull.NodeState reaped = nodes.get(name);
        return reaped != null && incarnation <= reaped.incarnation() ? reaped : null;
    }

    void remove(String name) {
        nodes.remove(name);
    }
}
