package dev.grapevine.system;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/** The drills with the Leases of a real API server. In its outage, etcd hangs. */
class KubernetesDrillIT extends ArbiterDrills {
    @TempDir
    private static Path folder;

    private static KubernetesApiServer server;
    private static Path token;

    @BeforeAll
    static void startServer() throws Exception {
        server = new KubernetesApiServer(folder);
        token = Files.writeString(folder.resolve("token"), "admin");
    }

    @AfterAll
    static void stopServer() {
        if (server != null) server.close();
    }

    @Override
    List<String> store() {
        return List.of("apiServer=" + server.url(), "caFile=" + server.caFile(), "tokenFile=" + token);
    }

    @Override
    List<String> slowDownWrites() {
        return List.of("delayWrites=true");
    }

    @Override
    void stopStore() throws Exception {
        server.signalEtcd("STOP");
    }

    @Override
    void startStore() throws Exception {
        server.signalEtcd("CONT");
    }
}
