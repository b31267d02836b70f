package dev.grapevine.spring;

import dev.grapevine.runtime.HostName;
import dev.grapevine.settings.SettingTable;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/** The default name and tags of a node, which follow from where it runs. */
record NodeIdentity(GrapevineProperties properties, NodeProperties settings, Environment environment) {
    private static final int MAX_PREFIX_CHARS = 100; // a name has at most 128 bytes, and that of a pod up to 253

    /** Two processes cannot bind one address at once, so a name made from it is unique, and survives a restart in place. */
    String name() {
        if (properties.name() != null) return properties.name();
        String application = environment.getProperty("spring.application.name", "application");
        String host = HostName.find().orElse("host");
        if (settings.find(SettingTable.DATA_DIRECTORY).isPresent())
            return application + "-" + host; // a volume outlives its address
        String prefix = application + "-" + variable("POD_NAME").orElse(host);
        String place = String.join(
                " ", prefix, bind(), settings.find(SettingTable.ADVERTISE).orElse("null"), ownAddress());
        UUID suffix =
                hasFixedPort() ? UUID.nameUUIDFromBytes(place.getBytes(StandardCharsets.UTF_8)) : UUID.randomUUID();
        return prefix.substring(0, Math.min(prefix.length(), MAX_PREFIX_CHARS)) + "-"
                + suffix.toString().substring(0, 8);
    }

    Map<String, String> tags() {
        Map<String, String> tags =
                new LinkedHashMap<>(settings.find(SettingTable.TAGS).orElse(Map.of()));
        variable("NODE_NAME").ifPresent(host -> tags.putIfAbsent("host", host));
        variable("spring.cloud.loadbalancer.zone")
                .or(() -> variable("NODE_ZONE"))
                .ifPresent(zone -> tags.putIfAbsent(LocalService.ZONE, zone));
        return tags;
    }

    // The downward API sets an empty variable for a label that the pod lacks.
    private Optional<String> variable(String name) {
        return Optional.ofNullable(environment.getProperty(name)).filter(StringUtils::hasText);
    }

    private String bind() {
        return settings.find(SettingTable.BIND)
                .or(SettingTable.BIND::defaultText)
                .orElseThrow();
    }

    private boolean hasFixedPort() {
        return !bind().strip().endsWith(":0") && !TestIsolation.applies(properties, environment);
    }

    /** Sets hosts of one name apart. Only the first interface counts, since later ones come and go with containers. */
    private static String ownAddress() {
        try {
            return NetworkInterface.networkInterfaces()
                    .sorted(Comparator.comparingInt(NetworkInterface::getIndex))
                    .flatMap(NetworkInterface::inetAddresses)
                    .filter(address -> !address.isLoopbackAddress() && !address.isLinkLocalAddress())
                    .map(InetAddress::getHostAddress)
                    .findFirst()
                    .orElse("");
        } catch (SocketException noInterfaces) {
            return "";
        }
    }
}
