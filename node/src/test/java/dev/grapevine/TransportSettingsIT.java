package dev.grapevine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.Socket;
import java.time.Duration;
import java.util.Base64;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The sockets that a node's settings give it, on the real kernel. */
class TransportSettingsIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Test
    void withTcpNoUdpSocketIsOpened() throws IOException {
        InetAddress loopback = InetAddress.getByName("127.0.0.1");
        try (Grapevine auto = Grapevine.start("auto");
                Grapevine tcp =
                        Grapevine.builder("tcp").transport(TransportMode.TCP).start()) {
            assertThatThrownBy(() -> new DatagramSocket(auto.port(), loopback).close())
                    .isInstanceOf(BindException.class);
            new DatagramSocket(tcp.port(), loopback).close();
            new Socket(loopback, tcp.port()).close();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"0.0.0.0:0", "[::]:0"})
    void eitherWildcardServesBothFamilies(String wildcard) throws IOException {
        assumeTrue(NetworkInterface.getByInetAddress(InetAddress.getByName("::1")) != null, "needs IPv6");
        try (Grapevine node = Grapevine.builder("a")
                .bind(wildcard)
                .advertise("127.0.0.1")
                .allowPlaintext()
                .start()) {
            for (String host : new String[] {"127.0.0.1", "::1"}) {
                new Socket(host, node.port()).close();
                assertThatThrownBy(() -> new DatagramSocket(node.port(), InetAddress.getByName(host)).close())
                        .isInstanceOf(BindException.class);
            }
        }
    }

    @Test
    void aNodeStartsAlthoughItsAdvertisedNameDoesNotResolve() {
        try (Grapevine node = Grapevine.builder("a")
                .advertise("no-such-host.invalid")
                .allowPlaintext()
                .start()) {
            assertThat(node.health()
                            .reason(NodeHealth.Kind.ADDRESS_UNRESOLVED)
                            .orElseThrow()
                            .message())
                    .contains("no-such-host.invalid");
        }
        assertThatThrownBy(Grapevine.builder("a").advertise("no-such-host.invalid")::start)
                .hasMessageContaining("encryptionKey is not set");
    }

    @Test
    void anEncryptionModeNeedsAKey() {
        assertThatThrownBy(() -> Grapevine.builder("a")
                        .encryptionMode(EncryptionMode.PREFER)
                        .start())
                .hasMessage("encryptionMode needs TLS or encryptionKey, which is not set");
    }

    @Test
    void aKeyIsTheSameInHexAndBase64() {
        byte[] key = HexFormat.of().parseHex("0123456789abcdef".repeat(4));
        try (Grapevine a = Grapevine.builder("a")
                        .encryptionKey(HexFormat.of().formatHex(key))
                        .start();
                Grapevine b = Grapevine.builder("b")
                        .encryptionKey(Base64.getEncoder().encodeToString(key))
                        .seeds(a.address().toString())
                        .start()) {
            b.awaitMembers(2, TIMEOUT);
            assertThat(b.member("a")).isPresent();
        }
    }
}
