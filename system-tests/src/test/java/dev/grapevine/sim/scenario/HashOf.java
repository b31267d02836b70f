package dev.grapevine.sim.scenario;

import java.util.Map;

/** Runs a scenario in its own JVM and prints the hash of its trace. */
final class HashOf {
    private HashOf() {}

    public static void main(String[] args) {
        ScenarioResult outcome = new ScenarioRun(Scenario.read(args[0], Long.parseLong(args[1]), Map.of())).run();
        System.out.println(Long.toHexString(outcome.hash()));
    }
}
