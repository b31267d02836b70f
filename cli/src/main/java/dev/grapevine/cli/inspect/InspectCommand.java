package dev.grapevine.cli.inspect;

import picocli.CommandLine.Command;

/** {@code grapevine inspect}. */
@Command(
        name = "inspect",
        description = "Inspect a live Serf, Redis, Cassandra or Bitcoin cluster through its own protocol.",
        synopsisSubcommandLabel = "SYSTEM",
        footer = {
            "  grapevine inspect serf 10.0.0.5",
            "  grapevine inspect serf 10.0.0.5 --http 127.0.0.1:8501",
            "  grapevine inspect redis 10.0.0.5 --once --json"
        },
        subcommands = {
            InspectSerfCommand.class,
            InspectRedisCommand.class,
            InspectCassandraCommand.class,
            InspectBitcoinCommand.class
        })
public final class InspectCommand {}
