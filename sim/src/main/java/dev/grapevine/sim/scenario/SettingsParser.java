package dev.grapevine.sim.scenario;

import dev.grapevine.core.GossipMode;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.stack.ProtocolSettings;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.transport.engine.Admission;
import dev.grapevine.transport.engine.TransportSettings;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Locale;

/** Applies a scenario's overrides to the settings of a profile. */
final class SettingsParser {
    private static final String NANOS = "-nanos";

    private SettingsParser() {}

    /**
     * Reads the membership settings. Each numeric component of {@link MembershipSettings} is a key: {@code
     * probeIntervalNanos} is {@code probe-interval = 500ms}, {@code indirectProbes} is {@code indirect-probes = 1}.
     * Keys are derived by reflection, so new settings need no change here.
     */
    static MembershipSettings membership(ConfigSection section, MembershipSettings profile) {
        RecordComponent[] components = MembershipSettings.class.getRecordComponents();
        Class<?>[] types = new Class<?>[components.length];
        Object[] values = new Object[components.length];
        try {
            for (int i = 0; i < components.length; i++) {
                types[i] = components[i].getType();
                values[i] = value(
                        section,
                        kebab(components[i].getName()),
                        components[i].getAccessor().invoke(profile));
            }
            section.rejectUnknownKeys();
            return MembershipSettings.class.getDeclaredConstructor(types).newInstance(values);
        } catch (InvocationTargetException invalid) {
            Throwable cause = invalid.getCause();
            throw section.error(cause == null ? "invalid settings" : String.valueOf(cause.getMessage()));
        } catch (ReflectiveOperationException impossible) {
            throw new IllegalStateException("a public record cannot be read", impossible);
        }
    }

    static RumorSettings rumors(ConfigSection section, MembershipSettings membership) {
        String mode = section.choice("mode", List.of("push", "pull", "push-pull"), "push-pull");
        RumorSettings rumors = new RumorSettings(
                section.nanos("interval", membership.gossipIntervalNanos()),
                section.integer("fanout", 1, 1, 32),
                GossipMode.valueOf(mode.replace('-', '_').toUpperCase(Locale.ROOT)),
                section.flag("continuous"));
        section.rejectUnknownKeys();
        return rumors;
    }

    static TransportSettings transport(ConfigSection root) {
        String mode = root.choice("transport", List.of("auto", "tcp"), "auto");
        boolean tls = root.flag("tls");
        String encryption = root.choice(
                "encryption-mode", tls ? List.of("require") : List.of("accept", "prefer", "require"), "require");
        return new TransportSettings(
                TransportMode.valueOf(mode.toUpperCase(Locale.ROOT)),
                root.integer(
                        "max-packet-bytes",
                        TransportSettings.DEFAULT.maxPacketBytes(),
                        TransportSettings.MIN_PACKET_BYTES,
                        TransportSettings.MAX_PACKET_BYTES),
                EncryptionMode.valueOf(encryption.toUpperCase(Locale.ROOT)),
                tls ? Admission.ANY : null);
    }

    static ProtocolSettings protocolSettings(ConfigSection section) {
        ProtocolSettings defaults = ProtocolSettings.DEFAULT;
        double bytes = section.number("bytes-per-second", defaults.stateBytesPerSecond(), 1024, Long.MAX_VALUE);
        boolean persistent = section.flag("persistent");
        return new ProtocolSettings(
                ProtocolSettings.DEFAULT.bufferBytes(),
                defaults.topicBufferBytes(),
                (long) bytes,
                defaults.historyNanos(),
                persistent);
    }

    private static Object value(ConfigSection section, String key, Object defaultValue) {
        return switch (defaultValue) {
            case Long nanos
            when key.endsWith(NANOS) -> section.nanos(key.substring(0, key.length() - NANOS.length()), nanos);
            case Integer integer -> section.integer(key, integer, 0, Integer.MAX_VALUE);
            case Double number -> section.number(key, number, 0, 1e9);
            default -> defaultValue;
        };
    }

    private static String kebab(String camel) {
        return camel.replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
    }
}
