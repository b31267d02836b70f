package dev.grapevine.agent;

import dev.grapevine.Grapevine;
import dev.grapevine.TlsOptions;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.runtime.HostName;
import dev.grapevine.tls.PemTlsProvider;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Objects;

/** Starts the agent's cluster node from its settings. */
final class NodeFactory {
    private NodeFactory() {}

    /** Requests wait for their handlers until the caller ends that with {@link ExtensionHost#setAwaitingHandlers}. */
    static Grapevine start(Settings settings) {
        String name = settings.getString("name");
        Grapevine.Builder builder = Grapevine.builder(name.isEmpty() ? hostName() : name);
        NodeOptions.apply(settings, builder);
        JoinSetting.providers(settings.getList("join")).forEach(builder::seedProvider);
        if (settings.hasTls())
            builder.tls(TlsOptions.of(new PemTlsProvider(
                    file(settings, "tls.ca"), file(settings, "tls.certificate"), file(settings, "tls.private-key"))));
        try {
            return NodeOptions.naming(
                    () -> builder.start(node -> ExtensionHost.of(node).setAwaitingHandlers(true)));
        } catch (UncheckedIOException e) { // without the class of its cause
            IOException cause = Objects.requireNonNull(e.getCause());
            throw new UncheckedIOException(cause.getMessage(), cause);
        }
    }

    private static Path file(Settings settings, String name) {
        if (settings.getString(name).isEmpty())
            throw new IllegalArgumentException(
                    name + " is not set: TLS needs tls.ca, tls.certificate and tls.private-key");
        return Path.of(settings.getString(name));
    }

    private static String hostName() {
        return HostName.find()
                .orElseThrow(() -> new IllegalArgumentException("cannot determine the host name: set --name"));
    }
}
