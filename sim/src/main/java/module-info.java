/**
 * Runs any machine on a virtual network and in virtual time, with faults, invariants, and epidemics of a billion nodes.
 */
@SuppressWarnings("module") // the CLI module is compiled after this one
module dev.grapevine.sim {
    requires transitive dev.grapevine.core;
    requires static transitive org.jspecify;
    requires typesafe.config;

    uses dev.grapevine.sim.scenario.Protocol;

    exports dev.grapevine.sim;
    exports dev.grapevine.sim.epidemic to
            dev.grapevine.cli;
    exports dev.grapevine.sim.replay to
            dev.grapevine.cli;
    exports dev.grapevine.sim.scenario to
            dev.grapevine.cli,
            dev.grapevine.testkit;
}
