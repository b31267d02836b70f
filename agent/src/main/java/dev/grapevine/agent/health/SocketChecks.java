package dev.grapevine.agent.health;

import dev.grapevine.Service.Health;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import javax.net.ssl.SSLSocket;

/** One run of a TCP or UDP check. */
final class SocketChecks {
    private SocketChecks() {}

    /** Passes if the server accepts a connection and, with {@code TCPUseTLS}, completes a handshake. */
    static CheckResult tcp(CheckSpec spec) throws IOException, InterruptedException {
        Target target = Target.parse(String.valueOf(spec.tcp()));
        long deadlineNanos = System.nanoTime() + spec.timeoutDuration().toNanos();
        return target.tryAddresses(deadlineNanos, (address, connectMillis) -> {
            try (Socket socket = new Socket(Proxy.NO_PROXY)) {
                socket.connect(address, connectMillis);
                if (Boolean.TRUE.equals(spec.tcpUseTls())) handshake(socket, spec, target, deadlineNanos);
                return new CheckResult(Health.PASSING, "connected to " + spec.tcp());
            }
        });
    }

    private static void handshake(Socket socket, CheckSpec spec, Target target, long deadlineNanos) throws IOException {
        String name = Tls.serverName(spec, target);
        socket.setSoTimeout(Target.remainingMillis(deadlineNanos));
        try (SSLSocket tls =
                (SSLSocket) Tls.context(spec).getSocketFactory().createSocket(socket, name, target.port(), true)) {
            tls.setSSLParameters(Tls.parameters(name));
            tls.startHandshake();
            tls.setSoTimeout(1); // closing would wait for the server to close too
        }
    }

    /** Sends a datagram. As in Consul, silence passes, since few servers answer it; an ICMP error fails. */
    static CheckResult udp(CheckSpec spec) throws IOException, InterruptedException {
        long deadlineNanos = System.nanoTime() + spec.timeoutDuration().toNanos();
        return Target.parse(String.valueOf(spec.udp())).tryAddresses(deadlineNanos, (address, waitMillis) -> {
            try (DatagramSocket socket = new DatagramSocket()) {
                socket.connect(address);
                socket.setSoTimeout(waitMillis);
                socket.send(new DatagramPacket(new byte[] {'\n'}, 1)); // a connected socket would not send an empty one
                socket.receive(new DatagramPacket(new byte[1], 1));
                return new CheckResult(Health.PASSING, "response from " + spec.udp());
            } catch (SocketTimeoutException silence) {
                return new CheckResult(Health.PASSING, "no error from " + spec.udp());
            }
        });
    }
}
