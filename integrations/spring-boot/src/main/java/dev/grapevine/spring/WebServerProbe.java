package dev.grapevine.spring;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the application's own web server whether it answers, on the port that serves clients. It sends {@code OPTIONS *} (RFC 9110,
 * section 9.3.7), or the first message of a TLS handshake. Both take one of the threads that serve requests, but need no path,
 * credentials or certificate. Any byte is an answer. Not thread-safe.
 */
final class WebServerProbe {
    private static final Logger LOG = LoggerFactory.getLogger(WebServerProbe.class);
    private static final String REQUEST =
            "OPTIONS * HTTP/1.1\r\nHost: localhost\r\nUser-Agent: grapevine\r\nConnection: close\r\n\r\n";
    private static final int MAX_RESPONSE_BYTES = 16_384;

    private enum State {
        NEVER_ANSWERED,
        ANSWERING,
        SILENT
    }

    private final LocalService local;
    private final int timeoutMillis;
    private State state = State.NEVER_ANSWERED;

    WebServerProbe(LocalService local, Duration timeout) {
        this.local = local;
        this.timeoutMillis = Math.clamp(TimeUnit.MILLISECONDS.convert(timeout), 1, Integer.MAX_VALUE);
    }

    /** Blocks. Returns false also for a server that refuses connections, unless this probe has never reached it. */
    boolean answers() {
        int port = local.serverPort();
        if (port <= 0) return true;
        try {
            ask(port);
            if (state == State.SILENT) LOG.info("The web server on port {} answers again", port);
            state = State.ANSWERING;
        } catch (IOException | GeneralSecurityException e) {
            // Code may have bound the server to an address that no property tells.
            if (state == State.NEVER_ANSWERED && !(e instanceof SocketTimeoutException)) return true;
            if (state != State.SILENT)
                LOG.warn(
                        "The web server on port {} does not answer within grapevine.registration.health-check-timeout ({})."
                                + " Until it does, other instances get its work if they can. A thread dump shows what its"
                                + " threads wait for",
                        port,
                        e.toString());
            state = State.SILENT;
        }
        return state == State.ANSWERING;
    }

    private void ask(int port) throws IOException, GeneralSecurityException {
        String bound = local.serverAddress();
        InetAddress address = bound.isEmpty() ? InetAddress.getLoopbackAddress() : InetAddress.getByName(bound);
        byte[] request = local.hasSsl() ? clientHello() : REQUEST.getBytes(StandardCharsets.US_ASCII);
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(new InetSocketAddress(address, port), timeoutMillis);
            socket.setSoTimeout(timeoutMillis);
            socket.getOutputStream().write(request);
            if (socket.getInputStream().read(new byte[MAX_RESPONSE_BYTES]) < 0)
                throw new IOException("it has closed the connection");
        }
    }

    private static byte[] clientHello() throws IOException, GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, new TrustManager[0], null);
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(true);
        ByteBuffer hello = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        engine.wrap(ByteBuffer.allocate(0), hello);
        return Arrays.copyOf(hello.array(), hello.position());
    }
}
