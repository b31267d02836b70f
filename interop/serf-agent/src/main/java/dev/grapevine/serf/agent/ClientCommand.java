package dev.grapevine.serf.agent;

import dev.grapevine.internal.Version;
import dev.grapevine.runtime.Signals;
import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcRequest;
import dev.grapevine.serf.types.Bytes;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A subcommand of {@code grapevine serf} with its help text.
 *
 * @param synopsis a one-line description
 * @param help the output of {@code -help}; if it ends with a newline, the common options are appended
 */
record ClientCommand(String name, String synopsis, Action action, String help) {
    /** What a subcommand does. It returns the exit code. */
    interface Action {
        int run(Invocation call) throws UserError;
    }

    private static final String COMMON = "  --json                     print JSON\n"
            + "  -rpc-addr=127.0.0.1:7373   the agent's RPC address (default: SERF_RPC_ADDR)\n"
            + "  -rpc-auth=SECRET           the agent's RPC secret (default: SERF_RPC_AUTH)";

    static final List<ClientCommand> ALL = List.of(
            new ClientCommand("agent", "Run an agent, a member of a cluster", ClientCommand::agent, """
                Usage: grapevine serf agent [options]

                  Runs a Serf agent until it is interrupted. An interrupt (SIGINT) leaves the cluster first; SIGTERM stops at
                  once; SIGHUP reads the configuration again and changes log level, event handlers and tags.

                Options:\
                """),
            new ClientCommand("event", "Send a user event to all members", ClientCommand::event, """
                Usage: grapevine serf event [options] name [payload]

                  Sends a user event to every member, which runs its event handlers.

                Options:

                  -coalesce=true|false       whether receivers may keep only the latest event of this name (true)
                """),
            new ClientCommand("force-leave", "Declare that a failed member has left", ClientCommand::forceLeave, """
                Usage: grapevine serf force-leave [options] name

                  Marks a failed member as left, which stops the reconnect attempts. A member that is alive
                  refutes this and stays.

                Options:

                  -prune                     also remove the member from the list
                """),
            new ClientCommand("info", "Print the agent's statistics", ClientCommand::info, """
                Usage: grapevine serf info [options]

                  Prints the agent's name, tags, handlers, clocks, queues and health.

                Options:

                  -format=text|json          output format (text)
                """),
            new ClientCommand("join", "Make the agent join a cluster", ClientCommand::join, """
                Usage: grapevine serf join [options] address ...

                  Makes the agent join the cluster of the members at these addresses (host or host:port).

                Options:

                  -replay                    also receive user events from before the join
                """),
            new ClientCommand("keygen", "Generate an encryption key", ClientCommand::keygen, """
                Usage: grapevine serf keygen [--json]

                  Prints a random key of 32 bytes in base64, for 'serf agent -encrypt' and 'serf keys'.\
                """),
            new ClientCommand("keys", "List and rotate the cluster's encryption keys", KeysCommand::run, """
                Usage: grapevine serf keys [options]

                  Changes or lists the keyring of every member. One of the first four options is needed. To rotate:
                  -install the new key, -use it, -remove the old one. Exits 1 unless every member did it.

                Options:

                  -list                      count the members that have each key
                  -install=KEY               add a key, with which members decrypt from then on
                  -use=KEY                   encrypt with this key, which must be installed everywhere
                  -remove=KEY                drop a key that is not in use
                """),
            new ClientCommand("leave", "Make the agent leave the cluster and stop", ClientCommand::leave, """
                Usage: grapevine serf leave [options]

                  Makes the agent leave the cluster gracefully and stop.

                Options:

                """),
            new ClientCommand("members", "List the members of the cluster", MembersCommand::run, """
                Usage: grapevine serf members [options]

                  Prints what the agent knows of each member: name, address, status and tags.

                Options:

                  -detailed                  add protocol versions (text only)
                  -format=text|json          output format (text)
                  -name=REGEXP               only members whose whole name matches
                  -status=REGEXP             only members whose status matches: alive, leaving, left, failed
                  -tag KEY=REGEXP            only members whose tag matches; may be repeated
                  -role=REGEXP               deprecated form of -tag role=REGEXP
                """),
            new ClientCommand("monitor", "Follow the agent's log and events", MonitorCommand::run, """
                Usage: grapevine serf monitor [options]

                  Prints the agent's latest log lines and then its log and events as they come, until interrupted.

                Options:

                  -log-level=info            minimum log level: trace, debug, info, warn, err
                """),
            new ClientCommand("query", "Send a query to all members", QueryCommand::run, """
                Usage: grapevine serf query [options] name [payload]

                  Sends a query to the members and prints their acks and responses.

                Options:

                  -format=text|json          output format (text)
                  -node=NAME                 query only this member; may be repeated
                  -tag KEY=REGEXP            query only members whose tag matches; may be repeated
                  -timeout=15s               how long to wait; by default it grows with the cluster
                  -no-ack                    do not request acks
                  -relay-factor=N            also relay responses through N other members, 0 to 255
                """),
            new ClientCommand("reachability", "Test whether all live members answer", ReachabilityCommand::run, """
                Usage: grapevine serf reachability [options]

                  Sends every member a query to acknowledge, and compares the acks with the list of alive members.

                Options:

                  -verbose                   print each acknowledgement and the times
                """),
            new ClientCommand("rtt", "Estimate the round trip between two members", RttCommand::run, """
                Usage: grapevine serf rtt [options] node1 [node2]

                  Prints the round trip that the members' network coordinates predict, without any traffic. The
                  second node is the agent itself by default.

                Options:

                """),
            new ClientCommand("tags", "Change the agent's tags", ClientCommand::tags, """
                Usage: grapevine serf tags [options]

                  Sets and deletes tags of a running agent; both may be repeated.

                Options:

                  -set KEY=VALUE             set a tag
                  -delete KEY                delete a tag
                """),
            new ClientCommand(
                    "version", "Print the version", ClientCommand::version, "Usage: grapevine serf version [--json]"));

    /** Returns the output of {@code -help}, without a trailing newline. */
    String usage() {
        if (name.equals("agent")) return help + "\n\n" + AgentSetting.helpText();
        return help.endsWith("\n") ? help + COMMON : help;
    }

    /** Runs the command and returns the exit code: 0, or 1 after any error, as in Serf. */
    int run(Invocation call) {
        try {
            return action.run(call);
        } catch (UserError e) {
            return call.fail("Error: " + e.reason());
        }
    }

    private static int agent(Invocation call) {
        return AgentCommand.run(call, Signals::on);
    }

    private static int event(Invocation call) {
        call.flags.with("coalesce", true);
        if (!call.parse()) return Invocation.FAILURE;
        List<String> arguments = call.flags.positional();
        if (arguments.isEmpty()) return call.usageError("An event name must be specified.");
        if (arguments.size() > 2)
            return call.usageError("Too many command line arguments. Only a name and payload must be specified.");
        Bytes payload = arguments.size() == 2 ? Bytes.utf8(arguments.get(1)) : null;
        boolean coalesce = call.flags.bool("coalesce");
        return call.withClient("Error sending event: ", client -> {
            client.call(new RpcRequest.Event(arguments.get(0), payload, coalesce));
            String text = "Event '" + arguments.get(0) + "' dispatched! Coalescing enabled: " + coalesce;
            return call.succeed(text, "event", arguments.get(0), "coalesce", coalesce);
        });
    }

    private static int forceLeave(Invocation call) {
        call.flags.with("prune", false);
        if (!call.parse()) return Invocation.FAILURE;
        List<String> nodes = call.flags.positional();
        if (nodes.size() != 1) return call.usageError("A node name must be specified to force leave.");
        boolean prune = call.flags.bool("prune");
        return call.withClient("Error force leaving: ", client -> {
            client.call(new RpcRequest.ForceLeave(nodes.get(0), prune));
            return call.succeed(null, "node", nodes.get(0), "prune", prune);
        });
    }

    private static int info(Invocation call) {
        call.flags.with("format", "text");
        if (!call.parse()) return Invocation.FAILURE;
        return call.withClient("Error querying agent: ", client -> {
            Map<String, Map<String, String>> sections = new TreeMap<>();
            StringBuilder text = new StringBuilder();
            client.call(new RpcRequest.Stats(), RpcBody.Stats.class)
                    .sections()
                    .forEach((name, section) -> sections.put(name, new TreeMap<>(section)));
            sections.forEach((name, section) -> {
                text.append(name).append(":\n");
                section.forEach((key, value) -> text.append("\t" + key + " = " + value + "\n"));
            });
            return call.formatted(GoJson.of(sections), text.toString().strip());
        });
    }

    private static int join(Invocation call) {
        call.flags.with("replay", false);
        if (!call.parse()) return Invocation.FAILURE;
        List<String> addresses = call.flags.positional();
        if (addresses.isEmpty()) return call.usageError("At least one address to join must be specified.");
        return call.withClient("Error joining the cluster: ", client -> {
            RpcRequest request = new RpcRequest.Join(addresses, call.flags.bool("replay"));
            long reached = client.call(request, RpcBody.Joined.class).num();
            return call.succeed("Successfully joined cluster by contacting " + reached + " nodes.", "joined", reached);
        });
    }

    private static int keygen(Invocation call) {
        if (!call.parse()) return Invocation.FAILURE;
        byte[] key = new byte[32];
        new SecureRandom().nextBytes(key);
        String text = Base64.getEncoder().encodeToString(key);
        return call.succeed(text, "key", text);
    }

    private static int leave(Invocation call) {
        if (!call.parse()) return Invocation.FAILURE;
        return call.withClient("Error leaving: ", client -> {
            client.call(new RpcRequest.Leave());
            return call.succeed("Graceful leave complete", "left", true);
        });
    }

    private static int tags(Invocation call) throws UserError {
        call.flags.list("set").list("delete");
        if (!call.parse()) return Invocation.FAILURE;
        List<String> delete = call.flags.strings("delete");
        Map<String, String> set = Invocation.tags(call.flags.strings("set"));
        if (set.isEmpty() && delete.isEmpty()) {
            if (call.json()) return call.fail("nothing to set or delete");
            call.ui().output(call.command.usage());
            return Invocation.FAILURE;
        }
        return call.withClient("Error setting tags: ", client -> {
            client.call(new RpcRequest.Tags(set, delete));
            return call.succeed("Successfully updated agent tags", "set", set, "deleted", delete);
        });
    }

    private static int version(Invocation call) {
        if (!call.parse()) return Invocation.FAILURE;
        String text = "Grapevine " + Version.current() + "\nAgent Protocol: 5 (Understands back to: 2)";
        return call.succeed(text, "version", Version.current(), "protocol_max", 5, "protocol_min", 2);
    }
}
