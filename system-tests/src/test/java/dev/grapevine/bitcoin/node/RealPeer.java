package dev.grapevine.bitcoin.node;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A Bitcoin program of somebody else, installed into {@code target} by its own registry's client, and ended with the test. */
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

    static int freePort() {
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return free.getLocalPort();
        } catch (IOException none) {
            throw new UncheckedIOException(none);
        }
    }

    /** Copies a peer's files from the test resources, and installs it if {@code made} does not exist. */
    private static Path install(String name, String made, List<String> files, String... command) {
        Path folder = ROOT.resolve(name);
        try {
            Files.createDirectories(folder);
            for (String each : files)
                try (InputStream in = RealPeer.class.getResourceAsStream("/peers/" + name + "/" + each)) {
                    Files.copy(
                            Objects.requireNonNull(in, each),
                            folder.resolve(each),
                            StandardCopyOption.REPLACE_EXISTING);
                }
            if (Files.exists(folder.resolve(made))) return folder;
            Path log = folder.resolve("install.log");
            Process install = new ProcessBuilder(command)
                    .directory(folder.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
            if (!install.waitFor(5, TimeUnit.MINUTES) || install.exitValue() != 0) {
                install.destroyForcibly();
                throw new IllegalStateException("cannot install " + name + ":\n" + Files.readString(log));
            }
            return folder;
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        } catch (InterruptedException stop) {
            throw new IllegalStateException(stop);
        }
    }

    private static Process start(Path folder, Map<String, String> environment, List<String> command) {
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectError(folder.resolve("errors.log").toFile());
        builder.environment().putAll(environment);
        try {
            return builder.start();
        } catch (IOException missing) {
            throw new UncheckedIOException(missing);
        }
    }

    static Path installBcoin() {
        return install(
                "bcoin",
                "node_modules/bcoin/bin/node",
                List.of("package.json", "loopback-only.js"),
                "npm",
                "install",
                "--ignore-scripts",
                "--no-audit",
                "--no-fund");
    }

    /** Starts a bcoin node that keeps connected with {@code only}, if that is not 0. */
    static RealPeer bcoin(int only) throws InterruptedException {
        Path folder = installBcoin();
        int port = freePort();
        int rpc = freePort();
        int wallet = freePort();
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
                        "--prefix=" + folder.resolve("data" + port),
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
                        only == 0 ? "--seeds=127.0.0.1:9" : "--only=127.0.0.1:" + only));
        return awaitOpen(new RealPeer(port, rpc, wallet, process));
    }

    /** Starts a btcd node that dials {@code only}. */
    static RealPeer btcd(int only) throws InterruptedException {
        Path folder = installBtcd();
        int port = freePort();
        int rpc = freePort();
        Path data = folder.resolve("data" + port);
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
                        "--connect=127.0.0.1:" + only));
        return awaitOpen(new RealPeer(port, rpc, 0, process));
    }

    static Path installBtcd() {
        return install(
                "btcd",
                "btcd",
                List.of(),
                "sh",
                "-c",
                "go mod init peer; go get github.com/btcsuite/btcd@v0.26.2 && go build github.com/btcsuite/btcd");
    }

    static Path installBitcoinj() {
        Path maven = Path.of("..", "scripts", "maven").toAbsolutePath().normalize();
        return install(
                "bitcoinj",
                "lib",
                List.of("pom.xml", "Purse.java"),
                maven.toString(),
                "-q",
                "-B",
                "-f",
                "pom.xml",
                "dependency:copy-dependencies",
                "-DoutputDirectory=lib");
    }

    /** Starts a bitcoinj wallet that dials {@code only}; see {@code Purse.java}. */
    static RealPeer bitcoinj(int only) {
        Path java = Path.of(System.getProperty("java.home"), "bin", "java");
        List<String> command = List.of(
                java.toString(),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                "lib/*",
                "Purse.java",
                "" + only);
        return new RealPeer(0, 0, 0, start(installBitcoinj(), Map.of(), command));
    }

    private static RealPeer awaitOpen(RealPeer peer) throws InterruptedException {
        while (true) {
            try {
                for (int each : List.of(peer.port, peer.rpcPort))
                    new Socket(InetAddress.getLoopbackAddress(), each).close();
                return peer;
            } catch (IOException notYet) {
                if (!peer.process.isAlive())
                    throw new IllegalStateException("the peer has ended: see errors.log in " + ROOT);
                Thread.sleep(20);
            }
        }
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
        Map<String, ?> question = Map.of("jsonrpc", "1.0", "id", 1, "method", method, "params", List.of(parameters));
        try {
            HttpURLConnection link = (HttpURLConnection)
                    URI.create("http://127.0.0.1:" + port + "/").toURL().openConnection();
            link.setRequestProperty("Authorization", "Basic dTpw"); // u:p
            link.setDoOutput(true);
            link.getOutputStream().write(JSON.writeValueAsBytes(question));
            JsonNode answer =
                    JSON.readTree(link.getResponseCode() < 400 ? link.getInputStream() : link.getErrorStream());
            if (!answer.path("error").isNull()) throw new IllegalStateException(method + ": " + answer.path("error"));
            return answer.path("result");
        } catch (IOException failed) {
            throw new UncheckedIOException(failed);
        }
    }

    private BufferedReader out;

    /** Says a line to a bitcoinj wallet; returns its answer. */
    String say(String line) {
        try {
            if (out == null) out = process.inputReader();
            process.outputWriter().write(line + "\n");
            process.outputWriter().flush();
            return Objects.requireNonNull(out.readLine(), "the wallet has ended: see errors.log in " + ROOT);
        } catch (IOException gone) {
            throw new UncheckedIOException(gone);
        }
    }

    /** The processor time that it has taken. */
    Duration processorTime() {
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
