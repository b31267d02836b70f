package dev.grapevine.serf.agent;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Trains the JVM so that later starts are faster. It runs three agents in one process on loopback, and their clients in
 * another, which do a little of everything and end after seconds. The launcher runs this class when it builds, and both
 * JVMs record the classes that they load and link: one for agents, one for clients.
 */
final class Rehearsal {
    private static final long ENOUGH_SECONDS = 20;

    private final PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
    private final List<CompletableFuture<Integer>> agents = new ArrayList<>();

    private Rehearsal() {}

    /**
     * Runs the agents, or the clients if the arguments are the agents' RPC ports.
     *
     * @param args the command that runs this class again, for the clients
     */
    public static void main(String[] args) throws Exception {
        Rehearsal rehearsal = new Rehearsal();
        if (args[0].matches("[0-9]+")) rehearsal.clients(args);
        else rehearsal.agents(args);
        System.exit(ClientCall.DONE);
    }

    private void agents(String... clients) throws Exception {
        int gossip = freePort();
        int[] rpc = {freePort(), freePort(), freePort()};
        agent(
                "one",
                gossip,
                rpc[0],
                "-tag=role=web",
                "-encrypt=AAECAwQFBgcICQoLDA0ODw==",
                "-event-handler=query:q=cat");
        await(rpc[0]);
        agent("two", freePort(), rpc[1], "-join=127.0.0.1:" + gossip, "-encrypt=AAECAwQFBgcICQoLDA0ODw==");
        agent("three", freePort(), rpc[2]); // without a key it uses another random generator
        List<String> command = new ArrayList<>(List.of(clients));
        for (int port : rpc) {
            await(port);
            command.add(String.valueOf(port));
        }
        Process process = new ProcessBuilder(command).inheritIO().start();
        for (CompletableFuture<Integer> agent : agents) agent.get(ENOUGH_SECONDS, TimeUnit.SECONDS);
        process.waitFor();
    }

    private void clients(String... rpc) throws InterruptedException {
        for (String port : rpc) {
            client(port, "members");
            client(port, "event", "hello", "payload");
            client(port, "query", "-timeout=300ms", "q", "payload");
            client(port, "tags", "-set", "a=b");
            client(port, "info");
            client(port, "keys", "-list");
            client(port, "rtt", "one", "two");
            client(port, "members", "--json");
            client(port, "join", "255.255.255.255"); // an address without a port, where no node can be
        }
        TimeUnit.SECONDS.sleep(2); // long enough for a full exchange and probes of the profile
        for (String port : rpc) client(port, "leave");
    }

    private void agent(String name, int gossip, int rpc, String... more) {
        List<String> args = new ArrayList<>(List.of(
                "agent", "-node=" + name, "-bind=127.0.0.1:" + gossip, "-rpc-addr=127.0.0.1:" + rpc, "-profile=local"));
        args.addAll(List.of(more));
        agents.add(CompletableFuture.supplyAsync(
                () -> SerfMain.run(nowhere, nowhere, Map.of(), args),
                task -> Thread.ofPlatform().daemon().start(task)));
    }

    private void client(String rpc, String... args) {
        SerfMain.run(nowhere, nowhere, Map.of("SERF_RPC_ADDR", "127.0.0.1:" + rpc), List.of(args));
    }

    private static void await(int rpc) throws InterruptedException {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(ENOUGH_SECONDS);
        while (System.nanoTime() - end < 0) {
            try (Socket there = new Socket(InetAddress.getLoopbackAddress(), rpc)) {
                if (there.isConnected()) return;
            } catch (IOException notYet) {
                TimeUnit.MILLISECONDS.sleep(50);
            }
        }
    }

    private static int freePort() throws IOException {
        try (ServerSocket probe = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return probe.getLocalPort();
        }
    }
}
