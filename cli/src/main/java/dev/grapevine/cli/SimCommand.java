package dev.grapevine.cli;

import dev.grapevine.cli.epidemic.EpidemicCommand;
import dev.grapevine.cli.sim.CheckCommand;
import dev.grapevine.cli.sim.RunCommand;
import dev.grapevine.cli.sim.SweepCommand;
import dev.grapevine.cli.sim.TraceCommand;
import dev.grapevine.cli.sim.WhatIfCommand;
import picocli.CommandLine.Command;

/** The parent of all simulation commands. */
@Command(
        name = "sim",
        description = "Simulate clusters and epidemics deterministically, in virtual time.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            CheckCommand.class,
            RunCommand.class,
            SweepCommand.class,
            WhatIfCommand.class,
            TraceCommand.class,
            EpidemicCommand.class,
        },
        footer = {
            "  # A search for broken guarantees",
            "  grapevine sim check --duration 1m",
            "  # Crashes in a cluster of 100 nodes",
            "  grapevine sim run crash-ten --nodes 100 --seed 2",
            "  # An epidemic among a million nodes, compared with theory",
            "  grapevine sim epidemic --nodes 1e6 --report out.html"
        })
final class SimCommand {}
