/** Gossip for Java services. Start with {@link dev.grapevine.Grapevine}. */
@SuppressWarnings("module") // the modules named below are built after this one
module dev.grapevine {
    requires static transitive org.jspecify;
    requires transitive dev.grapevine.core;
    requires org.slf4j;
    requires jdk.jfr;
    requires static java.management;

    exports dev.grapevine;
    exports dev.grapevine.tracing;
    exports dev.grapevine.runtime to
            dev.grapevine.coordination,
            dev.grapevine.testkit,
            dev.grapevine.spring,
            dev.grapevine.caffeine,
            dev.grapevine.grpc,
            dev.grapevine.micrometer,
            dev.grapevine.tls,
            dev.grapevine.serf,
            dev.grapevine.redis,
            dev.grapevine.cassandra,
            dev.grapevine.bitcoin;
    exports dev.grapevine.settings to
            dev.grapevine.spring;
    exports dev.grapevine.store to
            dev.grapevine.testkit,
            dev.grapevine.serf,
            dev.grapevine.redis;

    // For ManagementCodec, which reads and creates the records that members exchange.
    opens dev.grapevine.node.management to
            dev.grapevine.core;
}
