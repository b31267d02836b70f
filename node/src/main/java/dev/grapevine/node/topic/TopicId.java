package dev.grapevine.node.topic;

import dev.grapevine.TopicOptions;
import dev.grapevine.topic.Run;
import dev.grapevine.wire.Wire;

/** The name and the options of an open topic. */
record TopicId(String name, TopicOptions options) {
    TopicId {
        checkName(name);
    }

    static void checkName(String name) {
        Wire.checkName("topic name", name, Run.MAX_TOPIC_BYTES);
    }
}
