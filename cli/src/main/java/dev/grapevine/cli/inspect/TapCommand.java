package dev.grapevine.cli.inspect;

import picocli.CommandLine.Command;

/** {@code grapevine tap}. */
@Command(
        description = "Look into a live cluster of another system, in its own language.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "SYSTEM",
        footer = {
            "  grapevine tap serf 10.0.0.5",
            "  grapevine tap serf 10.0.0.5 --http 127.0.0.1:8501",
            "  grapevine tap redis 10.0.0.5 --once --json"
        },
        subcommands = {SerfTapCommand.class, RedisTapCommand.class, CassandraTapCommand.class, BitcoinTapCommand.class})
public final class TapCommand {}
