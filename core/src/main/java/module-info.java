/** Gossip protocols and the native wire format, without sockets, threads or clocks. */
@SuppressWarnings("module") // the targets of the qualified exports are built after this module
module dev.grapevine.core {
    requires static transitive org.jspecify;

    // The types that appear in the public API, and the machine contract.
    exports dev.grapevine.coordinates;
    exports dev.grapevine.core;
    exports dev.grapevine.membership;
    exports dev.grapevine.transport;
    exports dev.grapevine.internal to
            dev.grapevine,
            dev.grapevine.coordination,
            dev.grapevine.testkit,
            dev.grapevine.sim,
            dev.grapevine.serf,
            dev.grapevine.redis,
            dev.grapevine.cassandra,
            dev.grapevine.bitcoin;
    exports dev.grapevine.coordinates.engine to
            dev.grapevine,
            dev.grapevine.serf;
    exports dev.grapevine.management to
            dev.grapevine,
            dev.grapevine.coordination,
            dev.grapevine.testkit,
            dev.grapevine.spring;
    exports dev.grapevine.rumor to
            dev.grapevine,
            dev.grapevine.testkit,
            dev.grapevine.sim;
    exports dev.grapevine.ring to
            dev.grapevine,
            dev.grapevine.coordination,
            dev.grapevine.testkit,
            dev.grapevine.sim;
    exports dev.grapevine.rpc to
            dev.grapevine,
            dev.grapevine.testkit,
            dev.grapevine.sim;
    exports dev.grapevine.stack to
            dev.grapevine,
            dev.grapevine.testkit,
            dev.grapevine.sim;
    exports dev.grapevine.protocol to
            dev.grapevine,
            dev.grapevine.coordination,
            dev.grapevine.testkit,
            dev.grapevine.sim;
    exports dev.grapevine.query to
            dev.grapevine,
            dev.grapevine.testkit,
            dev.grapevine.sim;
    exports dev.grapevine.recording to
            dev.grapevine,
            dev.grapevine.testkit,
            dev.grapevine.sim;
    exports dev.grapevine.state to
            dev.grapevine,
            dev.grapevine.testkit,
            dev.grapevine.sim;
    exports dev.grapevine.aggregate to
            dev.grapevine,
            dev.grapevine.testkit,
            dev.grapevine.sim;
    exports dev.grapevine.state.reconcile to
            dev.grapevine,
            dev.grapevine.testkit,
            dev.grapevine.sim;
    exports dev.grapevine.swim to
            dev.grapevine,
            dev.grapevine.testkit,
            dev.grapevine.sim;
    exports dev.grapevine.topic to
            dev.grapevine,
            dev.grapevine.testkit,
            dev.grapevine.sim;
    exports dev.grapevine.transport.engine to
            dev.grapevine,
            dev.grapevine.testkit,
            dev.grapevine.sim;
    exports dev.grapevine.wire to
            dev.grapevine,
            dev.grapevine.coordination,
            dev.grapevine.cassandra,
            dev.grapevine.testkit,
            dev.grapevine.sim;
}
