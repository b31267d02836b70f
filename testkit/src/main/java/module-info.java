/** Deterministic simulation testing for applications built on Grapevine. */
module dev.grapevine.testkit {
    requires transitive dev.grapevine;
    requires transitive dev.grapevine.core;
    requires transitive dev.grapevine.sim;
    requires dev.grapevine.coordination;
    requires transitive org.junit.jupiter.api;
    requires static transitive org.jspecify;

    exports dev.grapevine.testkit;
    exports dev.grapevine.testkit.check;
    exports dev.grapevine.testkit.history;
}
