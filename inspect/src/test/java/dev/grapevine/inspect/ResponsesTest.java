package dev.grapevine.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class ResponsesTest {
    @Test
    @Timeout(30)
    void aMemberThatNeverFinishesItsResponseDoesNotHoldUpTheOthers() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Responses<Integer> responses = new Responses<>();

            responses.ask(
                    Map.of("quick", 0, "stuck", 1),
                    (name, bytes) -> {
                        if (bytes == 0) return 0;
                        try (Socket socket = new Socket(server.getInetAddress(), server.getLocalPort())) {
                            return socket.getInputStream().readNBytes(bytes).length;
                        }
                    },
                    Duration.ofSeconds(1));

            assertThat(responses.byName()).containsOnlyKeys("quick");
            assertThat(responses.errors()).isEqualTo(Map.of("stuck", "no complete response within 1 s"));
        }
    }
}
