package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** Checks the helper on which the tests with real programs rely. */
class PortsTest {
    @Test
    void aPortOnWhichAServerListensIsNotFree() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThat(Ports.isFree(server.getLocalPort())).isFalse();
        }
    }

    @Test
    void aFreePortCanBeUsedAtOnceWhileAnotherThreadStartsProcesses() throws Exception {
        FutureTask<Void> starts = new FutureTask<>(() -> {
            for (int i = 0; i < 100; i++) new ProcessBuilder("true").start().waitFor();
            return null;
        });
        Thread.ofPlatform().start(starts);
        while (!starts.isDone()) {
            new ServerSocket(Ports.free(), 1, InetAddress.getLoopbackAddress()).close();
        }
        starts.get();
    }
}
