package dev.grapevine.inspect.serf;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.inspect.Condition;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.serf.types.Bytes;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A system that is built on Serf. Its members are a Serf cluster, but it needs more than gossip to serve its clients. */
public interface SerfApplication {
    /** Returns the system's name, such as {@code Consul}. */
    String name();

    /** Returns whether the cluster of these members belongs to this system. */
    boolean recognizes(List<MemberInfo> members);

    /**
     * Tests the conditions that the system has beyond those of gossip.
     *
     * @param responding the members that have just responded on their gossip port
     */
    List<Condition> conditions(Map<String, SerfState.Member> members, Set<String> responding)
            throws InterruptedException;

    /** Returns a clause that says what is known if all of those conditions are verified. */
    String ifHealthy();

    /** Decodes a user event; null if it is not one of this system's, or is malformed. */
    @Nullable
    ClusterEvent decode(String name, Bytes payload, String evidence);
}
