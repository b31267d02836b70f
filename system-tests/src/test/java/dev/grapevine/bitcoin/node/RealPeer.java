package dev.grapevine.bitcoin.node;

import static dev.grapevine.system.Conditions.within;

import dev.grapevine.system.PeerCache;
import dev.grapevine.system.Ports;
import dev.grapevine.system.Prerequisites;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A third-party Bitcoin implementation, installed by its package manager and stopped with the test.
 */
final class RealPeer implements AutoCloseable {
    private static final Path ROOT = Path.of("target", "peers").toAbsolutePath();
    private static final JsonMapper JSON = JsonMapper.shared();

    final int port;
    private final int rpcPort;
    private final int walletPort;
    private final Process process;

    private RealPeer(int port, int rpcPort, int walletPort, Process process) {
        this.port = port;
        this.rpcPort = rpcPort;
        this.walletPort = walletPort;
        this.process = process;
    }

    /** Installs a peer from its files in the test resources. */
    private static Path install(String name, String script, String... files) {
        Map<String, String> contents = new HashMap<>();
        try {
            for (String file : files)
                contents.put(file, Files.readString(Path.of("src/test/resources/peers", name, file)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return PeerCache.install(name, contents, script);
    }

    private static Process start(Path folder, Map<String, String> environment, List<String> command) {
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectError(ROOT.resolve(folder.getFileName() + ".log").toFile());
        builder.environment().putAll(environment);
        try {
            Files.createDirectories(ROOT);
            return builder.start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static Path installBcoin() {
        Prerequisites.requireProgram("npm", "Debian packages nodejs and npm");
        return install(
                "bcoin", "npm install --ignore-scripts --no-audit --no-fund", "package.json", "loopback-only.js");
    }

    /** Starts a bcoin node that connects only to {@code peerPort}, unless that is 0. */
    static RealPeer bcoin(int peerPort) {
        Path folder = installBcoin();
        int port = Ports.free();
        int rpc = Ports.free();
        int wallet = Ports.free();
        Process process = start(
                folder,
                Map.of("BCOIN_NETWORK", "regtest", "NODE_BACKEND", "js"),
                List.of(
                        "node",
                        "-r",
                        "./loopback-only.js",
                        "node_modules/bcoin/bin/node",
                        "--network=regtest",
                        "--memory=true",
                        "--prefix=" + ROOT.resolve("data" + port),
                        "--workers=false",
                        "--listen=true",
                        "--host=127.0.0.1",
                        "--port=" + port,
                        "--max-inbound=30",
                        "--http-host=127.0.0.1",
                        "--http-port=" + rpc,
                        "--wallet-http-host=127.0.0.1",
                        "--wallet-http-port=" + wallet,
                        "--log-level=error",
                        "--log-file=false",
                        peerPort == 0 ? "--seeds=127.0.0.1:9" : "--only=127.0.0.1:" + peerPort));
        return awaitOpen(new RealPeer(port, rpc, wallet, process));
    }

    /** Starts a btcd node that connects to {@code peerPort}. */
    static RealPeer btcd(int peerPort) {
        Path folder = installBtcd();
        int port = Ports.free();
        int rpc = Ports.free();
        Path data = ROOT.resolve("data" + port);
        Process process = start(
                folder,
                Map.of(),
                List.of(
                        folder.resolve("btcd").toString(),
                        "--regtest",
                        "--nodnsseed",
                        "--listen=127.0.0.1:" + port,
                        "--rpclisten=127.0.0.1:" + rpc,
                        "--rpcuser=u",
                        "--rpcpass=p",
                        "--notls",
                        "--configfile=/dev/null",
                        "--datadir=" + data,
                        "--logdir=" + data,
                        "--trickleinterval=1s",
                        "--miningaddr=2ND8PB9RrfCaAcjfjP1Y6nAgFd9zWHYX4DN",
                        "--connect=127.0.0.1:" + peerPort));
        return awaitOpen(new RealPeer(port, rpc, 0, process));
    }

    static Path installBtcd() {
        return install(
                "btcd",
                "go mod init peer; go get github.com/btcsuite/btcd@v0.26.2 && go build github.com/btcsuite/btcd");
    }

    static Path installBitcoinj() {
        return install("bitcoinj", PeerCache.COPY_DEPENDENCIES, "pom.xml", "WalletPeer.java");
    }

    /** Starts a bitcoinj wallet that connects to {@code peerPort}; see {@code WalletPeer.java}. */
    static RealPeer bitcoinj(int peerPort) {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        List<String> command = List.of(
                java.toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                "lib/*",
                "WalletPeer.java",
                "" + peerPort);
        return new RealPeer(0, 0, 0, start(installBitcoinj(), Map.of(), command));
    }

    private static RealPeer awaitOpen(RealPeer peer) {
        within(Duration.ofMinutes(2))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(() -> {
                    if (!peer.process.isAlive())
                        throw new IllegalStateException("the peer exited: see errors.log in " + ROOT);
                    for (int port : List.of(peer.port, peer.rpcPort))
                        new Socket(InetAddress.getLoopbackAddress(), port).close();
                    return true;
                });
        return peer;
    }

    /** Calls a bcoin or btcd node. */
    JsonNode call(String method, Object... parameters) {
        return post(rpcPort, method, parameters);
    }

    /** Calls the wallet of a bcoin node. */
    String wallet(String method, Object... parameters) {
        return post(walletPort, method, parameters).asString();
    }

    private static JsonNode post(int port, String method, Object... parameters) {
        Map<String, ?> request = Map.of("jsonrpc", "1.0", "id", 1, "method", method, "params", List.of(parameters));
        try {
            HttpURLConnection connection = (HttpURLConnection)
                    URI.create("http://127.0.0.1:" + port + "/").toURL().openConnection();
            connection.setRequestProperty("Authorization", "Basic dTpw"); // u:p
            connection.setDoOutput(true);
            connection.getOutputStream().write(JSON.writeValueAsBytes(request));
            JsonNode response = JSON.readTree(
                    connection.getResponseCode() < 400 ? connection.getInputStream() : connection.getErrorStream());
            if (!response.path("error").isNull())
                throw new IllegalStateException(method + ": " + response.path("error"));
            return response.path("result");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private BufferedReader out;

    /** Sends a command line to a bitcoinj wallet and returns its response. */
    String execute(String line) {
        try {
            if (out == null) out = process.inputReader();
            process.outputWriter().write(line + "\n");
            process.outputWriter().flush();
            return Objects.requireNonNull(out.readLine(), "the wallet exited: see errors.log in " + ROOT);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the CPU time used by the process. */
    Duration cpuTime() {
        return process.info().totalCpuDuration().orElse(Duration.ZERO);
    }

    @Override
    public void close() {
        List<ProcessHandle> all = new ArrayList<>(process.descendants().toList());
        all.add(process.toHandle());
        all.forEach(ProcessHandle::destroyForcibly);
        process.onExit().join();
    }
}
