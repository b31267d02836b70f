package dev.grapevine.inspect.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.engine.MemberMachine;
import dev.grapevine.cassandra.engine.MemberSettings;
import dev.grapevine.core.Address;
import dev.grapevine.core.Machine;
import dev.grapevine.inspect.TestKeys;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.SocketDriver;
import dev.grapevine.runtime.Sockets;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests TLS against a simulated Cassandra node; {@link CassandraRingsIT} does the same with a real one. */
@Timeout(60)
class CassandraTlsIT {
    @AutoClose
    private final EventLoop loop = EventLoop.start("test");

    CassandraTlsIT() throws IOException {}

    private Address start(SSLContext tls) throws Exception {
        Sockets sockets = Sockets.bind(Address.loopback(0));
        Machine member =
                new MemberMachine(MemberSettings.of("gvtest", sockets.address(), List.of()), new SplittableRandom(1));
        SocketDriver host = loop.start(
                member,
                sockets,
                DriverSettings.named("member").tls(tls == null ? null : tls::createSSLEngine),
                event -> {});
        return host.address();
    }

    private static CassandraInspectorIT.Result inspect(Address member, String... options) {
        List<String> arguments =
                new ArrayList<>(List.of("cassandra", member.toString(), "--cluster", "gvtest", "--once", "--json"));
        arguments.addAll(List.of(options));
        return CassandraInspectorIT.run(arguments.toArray(String[]::new));
    }

    @Test
    void usesMutualTls(@TempDir Path folder, @TempDir Path other) throws Exception {
        SSLContext before = SSLContext.getDefault();
        try {
            TestKeys keys = TestKeys.in(folder);
            Address encrypted = start(keys.context());
            Address plain = start(null);
            assertThat(inspect(encrypted).err()).contains("handshake failed", "--tls");
            SSLContext.setDefault(keys.context()); // as if the JVM had been started with this key store
            CassandraInspectorIT.Result trusted = inspect(encrypted, "--tls");
            assertThat(trusted.out()).as(trusted.err()).contains("\"status\" : \"alive\"");
            assertThat(inspect(plain, "--tls").err()).contains("--tls");
            SSLContext.setDefault(TestKeys.in(other).context());
            assertThat(inspect(encrypted, "--tls").err()).contains("TLS handshake failed: ", "signature check failed");
        } finally {
            SSLContext.setDefault(before);
        }
    }
}
