package dev.grapevine.serf.agent;

import dev.grapevine.core.Version;
import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.rpc.RpcBody;
import dev.grapevine.serf.rpc.RpcRequest;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * One of the commands of {@code grapevine serf}, with its help. {@link #run} finds its code.
 *
 * @param name as the user types it
 * @param synopsis the command in one line
 * @param help what {@code -help} prints; if it ends with a line end, the options that all clients share follow
 */
record ClientCommand(String name, String synopsis, String help) {
    private static final String COMMON = "  --json                     print JSON\n"
            + "  -rpc-addr=127.0.0.1:7373   the agent's RPC address (default: SERF_RPC_ADDR)\n"
            + "  -rpc-auth=SECRET           the agent's RPC secret (default: SERF_RPC_AUTH)";

    static final List<ClientCommand> ALL = List.of(
            new ClientCommand("agent", "Run an agent, a member of a cluster", """
                Usage: grapevine serf agent [options]

                  Runs a Serf agent until it is interrupted. An interrupt (SIGINT) leaves the cluster first; SIGTERM stops at
                  once; SIGHUP reads the configuration again and changes log level, event handlers and tags.

                Options:\
                """),
            new ClientCommand("event", "Send a user event to all members", """
                Usage: grapevine serf event [options] name [payload]

                  Sends a user event to every member, which runs its event handlers.

                Options:

                  -coalesce=true|false       whether receivers may keep only the latest event of this name (true)
                """),
            new ClientCommand("force-leave", "Declare that a failed member has left", """
                Usage: grapevine serf force-leave [options] name

                  Marks a failed member as left, so that nobody tries to reach it again. A member that is alive
                  refutes this and stays.

                Options:

                  -prune                     forget the member altogether
                """),
            new ClientCommand("info", "Print figures of the agent", """
                Usage: grapevine serf info [options]

                  Prints the agent's name, tags, handlers, clocks, queues and health.

                Options:

                  -format=text|json          how to print (text)
                """),
            new ClientCommand("join", "Make the agent join a cluster", """
                Usage: grapevine serf join [options] address ...

                  Makes the agent join the cluster of the members at these addresses (host or host:port).

                Options:

                  -replay                    also receive user events from before the join
                """),
            new ClientCommand("keygen", "Make an encryption key", """
                Usage: grapevine serf keygen [--json]

                  Prints a random key of 32 bytes in base64, for 'serf agent -encrypt' and 'serf keys'.\
                """),
            new ClientCommand("keys", "List and rotate the cluster's encryption keys", """
                Usage: grapevine serf keys [options]

                  Changes or lists the keyring of every member. One of the first four options is needed. To rotate:
                  -install the new key, -use it, -remove the old one. Exits 1 unless every member did it.

                Options:

                  -list                      count the members that have each key
                  -install=KEY               add a key, with which members decrypt from then on
                  -use=KEY                   encrypt with this key, which must be installed everywhere
                  -remove=KEY                drop a key that is not in use
                """),
            new ClientCommand("leave", "Make the agent leave the cluster and stop", """
                Usage: grapevine serf leave [options]

                  Makes the agent leave the cluster gracefully and stop.

                Options:

                """),
            new ClientCommand("members", "List the members of the cluster", """
                Usage: grapevine serf members [options]

                  Prints what the agent knows of each member: name, address, status and tags.

                Options:

                  -detailed                  add protocol versions (text only)
                  -format=text|json          how to print (text)
                  -name=REGEXP               only members whose whole name matches
                  -status=REGEXP             only members whose status matches: alive, leaving, left, failed
                  -tag KEY=REGEXP            only members whose tag matches; may be repeated
                  -role=REGEXP               old form of -tag role=REGEXP
                """),
            new ClientCommand("monitor", "Follow the agent's log and events", """
                Usage: grapevine serf monitor [options]

                  Prints the agent's latest log lines and then its log and events as they come, until interrupted.

                Options:

                  -log-level=info            least level of log lines: trace, debug, info, warn, err
                """),
            new ClientCommand("query", "Ask all members something", """
                Usage: grapevine serf query [options] name [payload]

                  Sends a query to the members and prints who got it and what their handlers answered.

                Options:

                  -format=text|json          how to print (text)
                  -node=NAME                 ask only this member; may be repeated
                  -tag KEY=REGEXP            ask only members whose tag matches; may be repeated
                  -timeout=15s               how long to wait; by default it grows with the cluster
                  -no-ack                    ask for no acknowledgements
                  -relay-factor=N            have answers sent by way of N other members too, 0 to 255
                """),
            new ClientCommand("reachability", "Test whether all live members answer", """
                Usage: grapevine serf reachability [options]

                  Sends every member a query to acknowledge, and compares who did with who is said to be alive.

                Options:

                  -verbose                   print each acknowledgement and the times
                """),
            new ClientCommand("rtt", "Estimate the round trip between two members", """
                Usage: grapevine serf rtt [options] node1 [node2]

                  Prints the round trip that the members' network coordinates predict, without any traffic. The
                  second node is the agent itself by default.

                Options:

                """),
            new ClientCommand("tags", "Change the agent's tags", """
                Usage: grapevine serf tags [options]

                  Sets and deletes tags of a running agent; both may be repeated.

                Options:

                  -set KEY=VALUE             set a tag
                  -delete KEY                delete a tag
                """),
            new ClientCommand("version", "Print the version", "Usage: grapevine serf version [--json]"));

    /** The text that {@code -help} prints, without a line end. */
    String usage() {
        if (name.equals("agent")) return help + "\n\n" + AgentSetting.helpText();
        return help.endsWith("\n") ? help + COMMON : help;
    }

    /** Runs the command and returns the exit code: 0, or 1 after any error, as the real program does. */
    int run(ClientCall call) {
        try {
            // No table of methods: the JVM would link all of them at each start.
            return switch (name) {
                case "agent" -> AgentCommand.run(call);
                case "event" -> event(call);
                case "force-leave" -> forceLeave(call);
                case "info" -> info(call);
                case "join" -> join(call);
                case "keygen" -> keygen(call);
                case "keys" -> KeysCommand.run(call);
                case "leave" -> leave(call);
                case "members" -> MembersCommand.run(call);
                case "monitor" -> MonitorCommand.run(call);
                case "query" -> QueryCommand.run(call);
                case "reachability" -> ReachabilityCommand.run(call);
                case "rtt" -> RttCommand.run(call);
                case "tags" -> tags(call);
                default -> version(call);
            };
        } catch (UserError wrong) {
            return call.fail("Error: " + wrong.why());
        }
    }

    private static int event(ClientCall call) {
        call.flags.with("coalesce", true);
        if (!call.parse()) return ClientCall.FAILED;
        List<String> plain = call.flags.rest();
        if (plain.isEmpty()) return call.misused("An event name must be specified.");
        if (plain.size() > 2)
            return call.misused("Too many command line arguments. Only a name and payload must be specified.");
        Bytes payload = plain.size() == 2 ? Bytes.utf8(plain.get(1)) : null;
        boolean coalesce = call.flags.bool("coalesce");
        return call.talk("Error sending event: ", client -> {
            client.ask(new RpcRequest.Event(plain.get(0), payload, coalesce));
            String text = "Event '" + plain.get(0) + "' dispatched! Coalescing enabled: " + coalesce;
            return call.done(text, "event", plain.get(0), "coalesce", coalesce);
        });
    }

    private static int forceLeave(ClientCall call) {
        call.flags.with("prune", false);
        if (!call.parse()) return ClientCall.FAILED;
        List<String> nodes = call.flags.rest();
        if (nodes.size() != 1) return call.misused("A node name must be specified to force leave.");
        boolean prune = call.flags.bool("prune");
        return call.talk("Error force leaving: ", client -> {
            client.ask(new RpcRequest.ForceLeave(nodes.get(0), prune));
            return call.done(null, "node", nodes.get(0), "prune", prune);
        });
    }

    private static int info(ClientCall call) {
        call.flags.with("format", "text");
        if (!call.parse()) return ClientCall.FAILED;
        return call.talk("Error querying agent: ", client -> {
            Map<String, Map<String, String>> sections = new TreeMap<>();
            StringBuilder text = new StringBuilder();
            client.ask(new RpcRequest.Stats(), RpcBody.Stats.class)
                    .sections()
                    .forEach((name, section) -> sections.put(name, GoJson.sorted(section)));
            sections.forEach((name, section) -> {
                text.append(name).append(":\n");
                section.forEach((key, value) -> text.append("\t" + key + " = " + value + "\n"));
            });
            return call.formatted(GoJson.of(sections), text.toString().strip());
        });
    }

    private static int join(ClientCall call) {
        call.flags.with("replay", false);
        if (!call.parse()) return ClientCall.FAILED;
        List<String> addresses = call.flags.rest();
        if (addresses.isEmpty()) return call.misused("At least one address to join must be specified.");
        return call.talk("Error joining the cluster: ", client -> {
            RpcRequest request = new RpcRequest.Join(addresses, call.flags.bool("replay"));
            long reached = client.ask(request, RpcBody.Joined.class).num();
            return call.done("Successfully joined cluster by contacting " + reached + " nodes.", "joined", reached);
        });
    }

    private static int keygen(ClientCall call) {
        if (!call.parse()) return ClientCall.FAILED;
        byte[] key = new byte[32];
        new SecureRandom().nextBytes(key);
        String text = Base64.getEncoder().encodeToString(key);
        return call.done(text, "key", text);
    }

    private static int leave(ClientCall call) {
        if (!call.parse()) return ClientCall.FAILED;
        return call.talk("Error leaving: ", client -> {
            client.ask(new RpcRequest.Leave());
            return call.done("Graceful leave complete", "left", true);
        });
    }

    private static int tags(ClientCall call) throws UserError {
        call.flags.list("set").list("delete");
        if (!call.parse()) return ClientCall.FAILED;
        List<String> delete = call.flags.texts("delete");
        Map<String, String> set = ClientCall.tags(call.flags.texts("set"));
        if (set.isEmpty() && delete.isEmpty()) {
            if (call.json()) return call.fail("nothing to set or delete");
            call.ui().output(call.command.usage());
            return ClientCall.FAILED;
        }
        return call.talk("Error setting tags: ", client -> {
            client.ask(new RpcRequest.Tags(set, delete));
            return call.done("Successfully updated agent tags", "set", set, "deleted", delete);
        });
    }

    private static int version(ClientCall call) {
        if (!call.parse()) return ClientCall.FAILED;
        String text = "Grapevine " + Version.current() + "\nAgent Protocol: 5 (Understands back to: 2)";
        return call.done(text, "version", Version.current(), "protocol_max", 5, "protocol_min", 2);
    }
}
