package dev.grapevine.sim.scenario;

import dev.grapevine.core.GossipMode;
import dev.grapevine.membership.MembershipSettings;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.stack.ProtocolSettings;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.Locale;

/** Reads the settings that a scenario changes in a profile. */
final class SettingsParser {
    private static final String NANOS = "-nanos";

    private SettingsParser() {}

    /**
     * Every number of {@link MembershipSettings} is a key: {@code probeIntervalNanos} is {@code probe-interval = 500ms},
     * {@code indirectProbes} is {@code indirect-probes = 1}. The keys come from the record itself, so that no setting
     * can be forgotten here.
     */
    static MembershipSettings membership(ConfigSection section, MembershipSettings profile) {
        RecordComponent[] parts = MembershipSettings.class.getRecordComponents();
        Class<?>[] types = new Class<?>[parts.length];
        Object[] values = new Object[parts.length];
        try {
            for (int i = 0; i < parts.length; i++) {
                types[i] = parts[i].getType();
                values[i] = value(
                        section,
                        kebab(parts[i].getName()),
                        parts[i].getAccessor().invoke(profile));
            }
            section.finish();
            return MembershipSettings.class.getDeclaredConstructor(types).newInstance(values);
        } catch (InvocationTargetException refused) {
            Throwable why = refused.getCause();
            throw section.wrong(why == null ? "refused" : String.valueOf(why.getMessage()));
        } catch (ReflectiveOperationException impossible) {
            throw new IllegalStateException("a public record cannot be read", impossible);
        }
    }

    static RumorSettings rumors(ConfigSection section, MembershipSettings membership) {
        String exchange = section.choice("mode", List.of("push", "pull", "push-pull"), "push-pull");
        RumorSettings rumors = new RumorSettings(
                section.nanos("interval", membership.gossipIntervalNanos()),
                section.whole("fanout", 1, 1, 32),
                GossipMode.valueOf(exchange.replace('-', '_').toUpperCase(Locale.ROOT)),
                section.flag("continuous"));
        section.finish();
        return rumors;
    }

    static ProtocolSettings parts(ConfigSection section) {
        ProtocolSettings usual = ProtocolSettings.DEFAULT;
        double bytes = section.number("bytes-per-second", usual.stateBytesPerSecond(), 1024, 1e12);
        boolean kept = section.flag("persistent");
        return new ProtocolSettings(
                usual.topicBufferBytes(), (long) bytes, section.nanos("history", usual.historyNanos()), kept);
    }

    private static Object value(ConfigSection section, String key, Object byDefault) {
        return switch (byDefault) {
            case Long nanos
            when key.endsWith(NANOS) -> section.nanos(key.substring(0, key.length() - NANOS.length()), nanos);
            case Integer whole -> section.whole(key, whole, 0, Integer.MAX_VALUE);
            case Double number -> section.number(key, number, 0, 1e9);
            default -> byDefault;
        };
    }

    private static String kebab(String camel) {
        return camel.replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT);
    }
}
