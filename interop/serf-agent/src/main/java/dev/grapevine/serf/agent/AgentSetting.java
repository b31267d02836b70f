package dev.grapevine.serf.agent;

import dev.grapevine.internal.GoDuration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * An agent setting. A single table defines each setting's flag, configuration key, type, default and help.
 *
 * @param flag empty if it can only be set in a file
 * @param key empty if it can only be set on the command line
 * @param argument the placeholder shown in the help
 * @param defaultValue empty for none
 */
record AgentSetting(String flag, String key, Kind kind, String argument, String defaultValue, String help) {
    enum Kind {
        TEXT,
        TEXTS,
        TAGS,
        SWITCH,
        NUMBER,
        /** A string such as {@code 30s}, stored as nanoseconds. */
        DURATION
    }

    private static final int WIDTH = 27;

    /**
     * Columns: flag, key, type, argument and help; rows are in help order. An argument that starts with {@code =} is
     * the default. Serf parses the first three durations first and reports the first invalid one. Serf has no {@code
     * -rpc-auth} flag; it is convenient where process arguments are private. {@code validate_node_names} has no effect,
     * as in Serf. Nor has {@code MsgpackUseNewTimeFormat} (Serf 0.11), since no message contains a timestamp.
     */
    private static final String TABLE = """
                           |reconnect_interval        |DURATION|                |
                           |reconnect_timeout         |DURATION|=24h            |
                           |tombstone_timeout         |DURATION|=24h            |
        node               |node_name                 |TEXT    |NAME            |name, unique in the cluster (default: the host name)
        bind               |bind                      |TEXT    |=0.0.0.0        |address to listen on, UDP and TCP; with a port unless that is 7946
        iface              |interface                 |TEXT    |NAME            |listen on this network interface
        advertise          |advertise                 |TEXT    |ADDRESS         |address to advertise, if different from -bind
        join               |start_join                |TEXTS   |ADDRESS         |member to join at the start, or exit with 1; may be repeated
        retry-join         |retry_join                |TEXTS   |ADDRESS         |member to join, retried until it succeeds; may be repeated
        retry-interval     |retry_interval            |DURATION|=30s            |interval between join attempts
        retry-max          |retry_max_attempts        |NUMBER  |0               |exit with 1 after this many attempts; 0 is unlimited
        replay             |replay_on_join            |SWITCH  |                |receive user events from before the join
        rpc-addr           |rpc_addr                  |TEXT    |=127.0.0.1:7373 |address for clients
        rpc-auth           |rpc_auth                  |TEXT    |SECRET          |token that RPC clients must send
        encrypt            |encrypt_key               |TEXT    |KEY             |key of 16, 24 or 32 bytes in base64 (see 'serf keygen')
        keyring-file       |keyring_file              |TEXT    |FILE            |keys in a file that key rotation rewrites; excludes -encrypt
        tag                |tags                      |TAGS    |KEY=VALUE       |tag that all members see; may be repeated
        tags-file          |tags_file                 |TEXT    |FILE            |tags in a file that 'serf tags' rewrites; excludes -tag
        role               |role                      |TEXT    |NAME            |deprecated form of -tag role=NAME
        snapshot           |snapshot_path             |TEXT    |FILE            |store members and event clocks, to rejoin after a restart
        rejoin             |rejoin_after_leave        |SWITCH  |                |rejoin also after a graceful leave
        event-handler      |event_handlers            |TEXTS   |[FILTER=]COMMAND|shell command for events; may be repeated. FILTER is a list of\\nmember-join, member-leave, member-failed, member-update, member-reap,\\nuser[:NAME], query[:NAME], *
        profile            |profile                   |TEXT    |=lan            |timings: lan, wan or local
        protocol           |protocol                  |NUMBER  |=5              |Serf protocol to speak, 2 to 5
        broadcast-timeout  |broadcast_timeout         |DURATION|=5s             |how long a leave waits until it is broadcast
        disable-compression|                          |SWITCH  |                |do not compress outgoing messages
        discover           |discover                  |TEXT    |NAME            |find members by multicast DNS, service _serf_NAME._tcp
        mdns-iface         |mdns.interface            |TEXT    |NAME            |network interface for multicast DNS
        mdns-disable-ipv4  |mdns.disable_ipv4         |SWITCH  |                |no multicast DNS over IPv4
        mdns-disable-ipv6  |mdns.disable_ipv6         |SWITCH  |                |no multicast DNS over IPv6
        syslog             |enable_syslog             |SWITCH  |                |also log to syslog, through 'logger'
        log-level          |log_level                 |TEXT    |=INFO           |trace, debug, info, warn or err
                           |enable_compression        |SWITCH  |                |
                           |disable_coordinates       |SWITCH  |                |
                           |leave_on_terminate        |SWITCH  |                |
                           |skip_leave_on_interrupt   |SWITCH  |                |
                           |disable_name_resolution   |SWITCH  |                |
                           |validate_node_names       |SWITCH  |                |
                           |query_size_limit          |NUMBER  |=1024           |
                           |query_response_size_limit |NUMBER  |=1024           |
                           |user_event_size_limit     |NUMBER  |=512            |
                           |syslog_facility           |TEXT    |=LOCAL0         |
                           |statsite_addr             |TEXT    |                |
                           |statsd_addr               |TEXT    |                |
                           |MsgpackUseNewTimeFormat   |SWITCH  |                |
        """;

    static final List<AgentSetting> ALL = TABLE.lines().map(AgentSetting::parse).toList();

    private static AgentSetting parse(String line) {
        String[] cells = line.split("\\|", 5);
        for (int i = 0; i < cells.length; i++) cells[i] = cells[i].strip();
        String argument = cells[3].startsWith("=") ? cells[3].substring(1) : cells[3];
        return new AgentSetting(
                cells[0],
                cells[1],
                Kind.valueOf(cells[2]),
                argument,
                cells[3].equals(argument) ? "" : argument,
                cells.length < 5 ? "" : cells[4].replace("\\n", "\n"));
    }

    String name() {
        return key.isEmpty() ? flag : key;
    }

    /** Parses a value from its string form. */
    Object read(String text) {
        return switch (kind) {
            case NUMBER -> Long.valueOf(text);
            case DURATION -> text.isEmpty() ? 0L : GoDuration.parse(text);
            default -> text;
        };
    }

    static List<AgentSetting> flags() {
        return ALL.stream().filter(setting -> !setting.flag.isEmpty()).toList();
    }

    static String helpText() {
        return flags().stream()
                        .map(setting -> line(
                                "-" + setting.flag + (setting.argument.isEmpty() ? "" : "=" + setting.argument),
                                setting.help))
                        .collect(Collectors.joining())
                + line("-config-file=FILE", "settings as JSON; may be repeated")
                + line("-config-dir=DIR", "all *.json files in a directory, by name; may be repeated")
                        .stripTrailing();
    }

    private static String line(String flag, String help) {
        String indent = " ".repeat(WIDTH + 2);
        String start = flag.length() < WIDTH ? flag + " ".repeat(WIDTH - flag.length()) : flag + "\n" + indent;
        return "  " + start + help.replace("\n", "\n" + indent) + "\n";
    }
}
