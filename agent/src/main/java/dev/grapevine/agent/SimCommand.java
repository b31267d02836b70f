package dev.grapevine.agent;

import dev.grapevine.agent.epidemic.EpidemicCommand;
import dev.grapevine.agent.epidemic.VerifyCommand;
import dev.grapevine.agent.sim.BroadcastStudyCommand;
import dev.grapevine.agent.sim.HuntCommand;
import dev.grapevine.agent.sim.RunCommand;
import dev.grapevine.agent.sim.SweepCommand;
import dev.grapevine.agent.sim.TraceCommand;
import dev.grapevine.agent.sim.WhatIfCommand;
import picocli.CommandLine.Command;

/** The parent of all simulation commands. */
@Command(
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
            BroadcastStudyCommand.class,
            VerifyCommand.class
        },
        footer = {
            "  # One of 100 nodes crashes",
            "  ./grapevine sim run crash-ten --nodes 100 --seed 2",
            "  # An epidemic among a million nodes, beside theory",
            "  ./grapevine sim epidemic --nodes 1e6 --report out.html"
        })
final class SimCommand {}
