/** A node's metrics for Micrometer: {@link dev.grapevine.micrometer.GrapevineMetrics}. */
module dev.grapevine.micrometer {
    requires static org.jspecify;
    requires transitive dev.grapevine;
    requires transitive micrometer.core;

    exports dev.grapevine.micrometer;
}
