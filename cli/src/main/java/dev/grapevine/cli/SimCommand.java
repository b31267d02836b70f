package dev.grapevine.cli;

import dev.grapevine.cli.epidemic.EpidemicCommand;
import dev.grapevine.cli.sim.HuntCommand;
import dev.grapevine.cli.sim.RunCommand;
import dev.grapevine.cli.sim.SweepCommand;
import dev.grapevine.cli.sim.TraceCommand;
import dev.grapevine.cli.sim.WhatIfCommand;
import picocli.CommandLine.Command;

/** The parent of all simulation commands. */
@Command(
        name = "sim",
        description = "Simulate clusters and epidemics on virtual time, from a seed.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            RunCommand.class,
            HuntCommand.class,
            SweepCommand.class,
            WhatIfCommand.class,
            TraceCommand.class,
            EpidemicCommand.class,
        },
        footer = {
            "  # One of 100 nodes crashes",
            "  grapevine sim run crash-ten --nodes 100 --seed 2",
            "  # An epidemic among a million nodes, beside theory",
            "  grapevine sim epidemic --nodes 1e6 --report out.html"
        })
final class SimCommand {}
