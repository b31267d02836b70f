package dev.grapevine;

import java.lang.management.ManagementFactory;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import javax.management.JMException;
import javax.management.ObjectName;

/** The node's JMX bean. This is the only class that needs the {@code java.management} module. */
final class NodeBean implements NodeMXBean, AutoCloseable {
    private final Grapevine node;
    private final ObjectName name;

    /** @throws IllegalStateException if another node of this process has the same name */
    NodeBean(Grapevine node) {
        this.node = node;
        try {
            name = new ObjectName("dev.grapevine:type=Node,name=" + ObjectName.quote(node.name()));
            ManagementFactory.getPlatformMBeanServer().registerMBean(this, name);
        } catch (JMException refused) {
            throw new IllegalStateException(
                    "the node " + node.name() + " cannot be published: " + refused.getMessage(), refused);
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
        Map<String, String> all = new TreeMap<>();
        node.members()
                .forEach(member -> all.put(member.name(), member.status().name().toLowerCase(Locale.ROOT)));
        return all;
    }

    @Override
    public String getProblem() {
        return node.problem().orElse("");
    }

    @Override
    public Map<String, Long> getCounters() {
        return new TreeMap<>(node.counters());
    }

    @Override
    public String why(String member) {
        return node.describe(member);
    }

    @Override
    public void close() {
        try {
            ManagementFactory.getPlatformMBeanServer().unregisterMBean(name);
        } catch (JMException gone) {
            // Already unregistered.
        }
    }
}
