package dev.grapevine.inspect.redis;

import static dev.grapevine.inspect.redis.RedisServers.inspect;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.inspect.redis.RedisServers.Result;
import dev.grapevine.system.Ports;
import dev.grapevine.system.Prerequisites;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Protocol;

/** Inspects servers that require client certificates, and whose own certificates name hosts and no addresses. */
@Timeout(120)
class RedisTlsIT {
    @TempDir
    private Path folder;

    private String file(String name) {
        return folder.resolve(name).toString();
    }

    private void openssl(String arguments) throws Exception {
        List<String> command = new ArrayList<>(List.of("openssl"));
        command.addAll(List.of(arguments.split(" ")));
        Process process = new ProcessBuilder(command).directory(folder.toFile()).start();
        assertThat(process.waitFor()).as(arguments).isZero();
    }

    private void issue(String name) throws Exception {
        openssl("req -x509 -key %s.key -out %s.pem -subj /CN=%s -addext subjectAltName=DNS:%s -CA ca.pem -CAkey ca.key"
                .formatted(name, name, name, name));
    }

    /** Starts a server, and returns its TLS port. */
    private int start(RedisServers servers, String name, List<Jedis> started) throws Exception {
        openssl("ecparam -name prime256v1 -genkey -out " + name + ".key");
        issue(name);
        int port = Ports.free();
        started.add(servers.start(
                "--tls-port",
                "" + port,
                "--tls-key-file",
                file(name + ".key"),
                "--tls-cert-file",
                file(name + ".pem")));
        return port;
    }

    @Test
    void takesPemFilesAndHostNames() throws Exception {
        Prerequisites.requireProgram("openssl", "Debian package openssl");
        openssl(
                "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout ca.key -out ca.pem -subj /CN=ca");
        openssl("genrsa -traditional -out client.key 2048");
        issue("client");
        try (RedisServers servers = new RedisServers(
                "redis-server",
                "--cluster-node-timeout",
                "15000",
                "--tls-cluster",
                "yes",
                "--tls-ca-cert-file",
                file("ca.pem"))) {
            List<Jedis> nodes = new ArrayList<>();
            int port = start(servers, "localhost", nodes);
            int otherPort = start(servers, "other.test", nodes);
            nodes.getFirst().clusterAddSlotsRange(0, 16_383);
            int otherBus = RedisServers.addressOf(nodes.getLast()).getPort() + RedisServers.BUS_OFFSET;
            nodes.getFirst().sendCommand(Protocol.Command.CLUSTER, "MEET", "127.0.0.1", "" + otherPort, "" + otherBus);
            String contact = "localhost:" + port;
            String ca = "--cacert=" + file("ca.pem");

            // The three formats of private keys.
            for (String name : List.of("client", "localhost", "ca")) {
                String[] line = {contact, ca, "--cert=" + file(name + ".pem"), "--key=" + file(name + ".key")};
                RedisServers.await(() -> inspect(line).text().contains("all 2 servers report"));
            }
            String cert = "--cert=" + file("client.pem");
            String key = "--key=" + file("client.key");
            Result joined = inspect(contact, ca, cert, key, "--join", "--yes");
            assertThat(joined.text()).contains("role=observer").doesNotContain("may still be listed");

            assertThat(inspect("127.0.0.1:" + port, ca, cert, key).text()).contains("--sni");
            assertThat(inspect("127.0.0.1:" + port, ca, cert, key, "--sni=localhost")
                            .exitCode())
                    .isZero();
            assertThat(inspect(contact, cert, key).text()).contains("--cacert");
            assertThat(inspect(contact, ca).text()).contains("--cert and --key");
            assertThat(inspect(contact).text()).contains("--tls");
        }
    }
}
