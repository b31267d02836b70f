package dev.grapevine;

import java.util.List;
import java.util.Map;

/** The JMX view of a node; see {@link Grapevine#publishMBean}. */
public interface NodeMXBean {
    /** Returns the bind address. */
    String getAddress();

    /** Returns the number of alive or suspect members, including this node. */
    int getLiveMembers();

    /** Returns the status of every known member, by name. */
    Map<String, String> getMembers();

    /** Returns the name of the {@link NodeHealth#status}. */
    String getHealth();

    /** Returns the message of each of the {@link NodeHealth#reasons}. */
    List<String> getHealthReasons();

    /** Returns {@link Grapevine#metrics}. */
    Map<String, Long> getMetrics();

    /** Returns the evidence for a member's status; see {@link Grapevine#describe}. */
    String why(String member);
}
