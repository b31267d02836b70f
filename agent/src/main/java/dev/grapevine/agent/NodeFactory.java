package dev.grapevine.agent;

import dev.grapevine.Grapevine;
import dev.grapevine.TlsOptions;
import dev.grapevine.management.Key;
import dev.grapevine.membership.Profile;
import dev.grapevine.runtime.HostName;
import dev.grapevine.tls.PemTlsProvider;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Starts the agent's cluster node from its settings. */
final class NodeFactory {
    private NodeFactory() {}

    static Grapevine start(Settings settings) {
        try {
            Grapevine.Builder builder = builder(settings);
            if (!settings.keys().isEmpty())
                builder.encryptionKey(settings.keys().stream().map(Key::base64).collect(Collectors.joining(",")));
            return builder.start();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(withSettingNames(e.getMessage()), e);
        } catch (UncheckedIOException e) {
            IOException cause = Objects.requireNonNull(e.getCause());
            throw new UncheckedIOException(withSettingNames(cause.getMessage()), cause);
        }
    }

    /** The library's errors name builder methods; an operator needs the names of the agent's settings. */
    private static String withSettingNames(@Nullable String message) {
        return String.valueOf(message)
                .replace("encryptionKey", "key")
                .replace("encryptionMode", "encryption-mode")
                .replace("maxPacketBytes", "max-packet-bytes")
                .replace("probeInterval", "probe-interval")
                .replace("suspicionTimeout", "suspicion-timeout")
                .replace("reapFailedAfter", "reap-failed-after")
                .replace("coldStartTimeout", "cold-start-timeout")
                .replace("allowPlaintext", "allow-plaintext")
                .replace("dataDirectory", "data-directory");
    }

    private static Grapevine.Builder builder(Settings settings) {
        String name = settings.getString("name");
        Grapevine.Builder builder = Grapevine.builder(name.isEmpty() ? hostName() : name)
                .cluster(settings.getString("cluster"))
                .bind(settings.getString("bind"))
                .profile(settings.getEnum("profile", Profile.class))
                .reapFailedAfter(settings.getDuration("reap-failed-after"))
                .coldStartTimeout(settings.getDuration("cold-start-timeout"))
                .transport(settings.getEnum("transport", TransportMode.class))
                .maxPacketBytes(Math.clamp(settings.getLong("max-packet-bytes"), 0, Integer.MAX_VALUE))
                .encryptionMode(settings.getEnum("encryption-mode", EncryptionMode.class))
                .tags(settings.tags());
        JoinSetting.apply(settings.getList("join"), builder);
        if (!settings.getString("advertise").isEmpty()) builder.advertise(settings.getString("advertise"));
        if (!settings.getString("probe-interval").isEmpty())
            builder.probeInterval(settings.getDuration("probe-interval"));
        if (!settings.getString("suspicion-timeout").isEmpty())
            builder.suspicionTimeout(settings.getDuration("suspicion-timeout"));
        if (settings.getBoolean("allow-plaintext")) builder.allowPlaintext();
        if (settings.getBoolean("allow-management-writes")) builder.allowManagementWrites();
        if (settings.hasTls()) builder.tls(tls(settings));
        Path directory = settings.dataDirectory();
        if (directory != null) builder.dataDirectory(directory);
        return builder;
    }

    private static TlsOptions tls(Settings settings) {
        TlsOptions tls = TlsOptions.of(new PemTlsProvider(
                        file(settings, "tls.ca"), file(settings, "tls.certificate"), file(settings, "tls.private-key")))
                .allow(settings.getList("tls.allow").toArray(String[]::new))
                .deny(settings.getList("tls.deny").toArray(String[]::new));
        if (!settings.getString("tls.deny-file").isEmpty()) tls = tls.denyFile(file(settings, "tls.deny-file"));
        return settings.getString("tls.member-name").isEmpty()
                ? tls
                : tls.memberName(settings.getString("tls.member-name"));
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
