/** Seed providers for DNS SRV records, the Kubernetes API and JDBC, arbiters for the last two, and a backing store for JDBC. */
module dev.grapevine.seeds {
    requires static com.zaxxer.hikari;
    requires static org.jspecify;
    requires transitive dev.grapevine;
    requires transitive java.sql;
    requires java.net.http;
    requires org.dnsjava;
    requires tools.jackson.core;

    exports dev.grapevine.seeds;
}
