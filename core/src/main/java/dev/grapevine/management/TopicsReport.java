package dev.grapevine.management;

import java.util.List;
import java.util.Map;

/**
 * A page of the topics that members publish on or subscribe to.
 *
 * @param topics a row for each topic and member that uses it, in that order
 * @param next see {@link Paging}
 * @param unreachable why a member that was asked has not answered, by name
 */
public record TopicsReport(String node, List<TopicUse> topics, String next, Map<String, String> unreachable) {
    /**
     * One member's use of a topic. The lag is that of its slowest subscriber.
     *
     * @param lagMessages that have arrived and wait for the subscriber
     * @param lagMillis since the oldest arrived that it has not finished
     * @param paused whether a subscriber has asked the publishers to wait
     * @param published the sequence number of the member's last message
     * @param waitingBytes of its messages that wait for flow control
     */
    public record TopicUse(
            String topic,
            String member,
            int subscribers,
            long lagMessages,
            long lagMillis,
            boolean paused,
            long published,
            long waitingBytes) {}
}
