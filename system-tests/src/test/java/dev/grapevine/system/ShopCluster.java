package dev.grapevine.system;

import dev.grapevine.tls.internal.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Three processes of the Spring application {@code Shop}, each in a network namespace and with mutual TLS. Everything that
 * an operator needs is in the directories {@code shop-1} to {@code shop-3}: the settings, the log, a small data volume, and
 * the scripts {@code start}, {@code kill} and {@code exec}, which runs a command on that host.
 */
final class ShopCluster implements AutoCloseable {
    static final List<Integer> HOSTS = List.of(1, 2, 3);

    private final Path directory;
    private final CertificateAuthority ca;
    private final TestNetwork network = new TestNetwork();

    ShopCluster(Path directory) {
        this.directory = directory;
        this.ca = new CertificateAuthority(directory.resolve("pki"));
    }

    void start() throws Exception {
        Prerequisites.requireProgram("nft", "Debian package nftables");
        List<String> java = SpringBuild.webWithPrometheus(directory, SpringBuild.Release.BOOT_4)
                .withGrapevine()
                .compile("Shop")
                .command("Shop");
        shell("mkdir arbiter pki");
        ca.create(Instant.now().plus(Duration.ofDays(3650)));
        issue("operator", Duration.ofDays(90));
        for (int host : HOSTS) install(host, java);
        shell("for host in shop-?; do $host/start; done");
    }

    private void install(int host, List<String> java) throws Exception {
        String name = "shop-" + host;
        Path home = Files.createDirectory(directory.resolve(name));
        issue(name, Duration.ofDays(90));
        Files.write(home.resolve("peers"), addresses(7946));
        Files.writeString(home.resolve("application.properties"), """
    spring.application.name=shop
    management.endpoints.web.exposure.include=health,prometheus,grapevine
    management.endpoint.health.show-details=always
    spring.ssl.bundle.watch.file.quiet-period=1s
    spring.ssl.bundle.pem.gossip.reload-on-update=true
    spring.ssl.bundle.pem.gossip.keystore.certificate=%s
    spring.ssl.bundle.pem.gossip.keystore.private-key=%s
    spring.ssl.bundle.pem.gossip.truststore.certificate=%s
    grapevine.name=%s
    grapevine.bind=%s:7946
    grapevine.tls.bundle=gossip
    grapevine.tls.deny-file=denylist
    grapevine.data-directory=volume/data
    grapevine.quotas.carts=1MB
    grapevine.allow-management-writes=true
    """.formatted(
                        ca.certificate(name),
                        ca.privateKey(name),
                        ca.certificate(CertificateAuthority.CA),
                        name,
                        network.address(host)));
        script(home.resolve("exec"), "exec " + String.join(" ", network.on(host)) + " \"$@\"");
        // The process holds a lock. So a second start does nothing, and kill can wait for its end.
        script(
                home.resolve("start"),
                "exec 9>lock; flock -n 9 || exit 0\nsetsid ./exec '" + String.join("' '", java)
                        + "' >>log 2>&1 &\necho $! >pid");
        script(home.resolve("kill"), "flock -n lock true || kill -${1:-KILL} $(cat pid)\nflock lock true");
        shell("cd " + name + "; touch denylist; mkdir volume; mount -t tmpfs -o size=64m tmpfs volume");
    }

    private static void script(Path file, String body) throws IOException {
        Files.writeString(file, "#!/bin/sh\ncd \"$(dirname \"$0\")\"\n" + body + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    List<String> addresses(int port) {
        return HOSTS.stream().map(host -> network.address(host) + ":" + port).toList();
    }

    void issue(String name, Duration lifetime) throws IOException, GeneralSecurityException {
        ca.issue(name, List.of(), Instant.now().plus(lifetime));
    }

    /** Runs commands in the directory above those of the hosts. */
    void shell(String commands) throws IOException, InterruptedException {
        ChildProcess.run(0, new ProcessBuilder("sh", "-ec", commands).directory(directory.toFile()));
    }

    void request(int host, String method, String path) throws IOException, InterruptedException {
        shell("curl -fsS --noproxy '*' -X " + method + " http://" + network.address(host) + ":8080" + path);
    }

    /** Drops the gossip of a host over {@code udp} or {@code tcp}, in both directions. */
    void drop(int host, String protocol) throws IOException {
        for (String hook : List.of("input", "output"))
            network.addChain(
                    host,
                    "filter hook " + hook + " priority 0",
                    protocol + " sport 7946 drop",
                    protocol + " dport 7946 drop");
    }

    @Override
    public void close() throws IOException {
        try (network) {
            shell("for host in shop-?; do [ ! -d $host ] || { $host/kill; umount -l $host/volume; }; done");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
