package dev.grapevine.serf;

import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.types.Versions;
import java.util.Collection;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks that two node tables can be merged: every node must use a protocol version that all alive nodes support.
 * Source: hashicorp/memberlist, memberlist.go, verifyProtocol.
 */
final class VersionCheck {
    private int protocolMin;
    private int protocolMax = 255;
    private int delegateMin;
    private int delegateMax = 255;

    private VersionCheck() {}

    /** Returns an error that names an incompatible node, or null. */
    static @Nullable String check(Collection<Node> local, List<PushPull.NodeState> remote) {
        VersionCheck check = new VersionCheck();
        for (Node node : local) if (node.state == PushPull.State.ALIVE) check.narrow(node.versions);
        for (PushPull.NodeState node : remote) {
            Versions versions = Versions.of(node.vsn());
            if (node.state() == PushPull.State.ALIVE.ordinal() && versions != null) check.narrow(versions);
        }
        for (PushPull.NodeState node : remote) {
            Versions versions = Versions.of(node.vsn());
            // Skip a node with a short version array; otherwise it would make every push/pull fail.
            if (versions == null) continue;
            String error = check.verify(node.name(), versions);
            if (error != null) return error;
        }
        for (Node node : local) {
            String error = check.verify(node.name, node.versions);
            if (error != null) return error;
        }
        return null;
    }

    private void narrow(Versions versions) {
        protocolMin = Math.max(protocolMin, versions.protocolMin());
        protocolMax = Math.min(protocolMax, versions.protocolMax());
        delegateMin = Math.max(delegateMin, versions.delegateMin());
        delegateMax = Math.min(delegateMax, versions.delegateMax());
    }

    private @Nullable String verify(String name, Versions versions) {
        int protocol = versions.protocolCur();
        if (protocol < protocolMin || protocol > protocolMax)
            return "Node '" + name + "' protocol version (" + protocol + ") is incompatible: [" + protocolMin + ", "
                    + protocolMax + "]";
        int delegate = versions.delegateCur();
        if (delegate < delegateMin || delegate > delegateMax)
            return "Node '" + name + "' delegate protocol version (" + delegate + ") is incompatible: [" + delegateMin
                    + ", " + delegateMax + "]";
        return null;
    }
}
