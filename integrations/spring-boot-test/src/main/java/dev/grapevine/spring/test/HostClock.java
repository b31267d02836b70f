package dev.grapevine.spring.test;

import dev.grapevine.sim.Host;
import dev.grapevine.sim.Simulation;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneId;

/** The wall clock of a simulated host, with whatever offset and drift the test has given it. */
final class HostClock extends Clock {
    private final Simulation simulation;
    private final Host host;
    private final ZoneId zone;

    HostClock(Simulation simulation, Host host, ZoneId zone) {
        this.simulation = simulation;
        this.host = host;
        this.zone = zone;
    }

    @Override
    public ZoneId getZone() {
        return zone;
    }

    @Override
    public Clock withZone(ZoneId other) {
        return new HostClock(simulation, host, other);
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(simulation.epochMillis(host));
    }
}
