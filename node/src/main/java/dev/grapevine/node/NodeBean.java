package dev.grapevine.node;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.NodeMXBean;
import dev.grapevine.RejectedException;
import dev.grapevine.Subscription;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.membership.Member;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import javax.management.JMException;
import javax.management.ObjectName;

/** The node's JMX bean. This is the only class that needs the {@code java.management} module. */
final class NodeBean implements NodeMXBean, Subscription {
    private final Grapevine node;
    private final ObjectName name;

    /** @throws RejectedException if another node of this process has the same name */
    NodeBean(Grapevine node) {
        this.node = node;
        try {
            name = new ObjectName("dev.grapevine:type=Node,name=" + ObjectName.quote(node.name()));
            ManagementFactory.getPlatformMBeanServer().registerMBean(this, name);
        } catch (JMException e) {
            throw new RejectedException(
                    RejectionReason.CONFLICT,
                    "cannot register the MBean of node " + node.name() + ": " + e.getMessage(),
                    e,
                    null);
        }
    }

    @Override
    public String getAddress() {
        return node.address().toString();
    }

    @Override
    public int getLiveMembers() {
        return node.liveMembers();
    }

    @Override
    public Map<String, String> getMembers() {
        Map<String, String> statuses = new TreeMap<>();
        node.members()
                .forEach(member ->
                        statuses.put(member.name(), member.status().name().toLowerCase(Locale.ROOT)));
        return statuses;
    }

    @Override
    public String getHealth() {
        return node.health().status().name();
    }

    @Override
    public List<String> getHealthReasons() {
        return node.health().reasons().stream().map(NodeHealth.Reason::message).toList();
    }

    @Override
    public Map<String, Long> getMetrics() {
        return new TreeMap<>(node.metrics());
    }

    @Override
    public String why(String member) {
        return Member.isValidName(member) ? node.describe(member) : "";
    }

    @Override
    public void close() {
        try {
            ManagementFactory.getPlatformMBeanServer().unregisterMBean(name);
        } catch (JMException e) {
            // Already unregistered.
        }
    }
}
