package dev.grapevine.settings;

import static dev.grapevine.settings.Setting.Type.CHOICE;
import static dev.grapevine.settings.Setting.Type.DURATION;
import static dev.grapevine.settings.Setting.Type.FLAG;
import static dev.grapevine.settings.Setting.Type.INTEGER;
import static dev.grapevine.settings.Setting.Type.LIST;
import static dev.grapevine.settings.Setting.Type.MAP;
import static dev.grapevine.settings.Setting.Type.NUMBER;
import static dev.grapevine.settings.Setting.Type.PATH;
import static dev.grapevine.settings.Setting.Type.SIZE;
import static dev.grapevine.settings.Setting.Type.TEXT;

import dev.grapevine.core.Address;
import dev.grapevine.core.GossipMode;
import dev.grapevine.membership.Profile;
import dev.grapevine.recorder.RecorderSettings;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.stack.Arguments;
import dev.grapevine.stack.ProtocolSettings;
import dev.grapevine.state.StateSettings;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.transport.engine.Admission;
import dev.grapevine.transport.engine.TransportSettings;
import dev.grapevine.wire.EncryptionKeys;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Every setting of a node that can be written as text. To add one, add a row here and a method to the builder, and run
 * {@code scripts/docs}: Spring Boot, the agent and the reference page need no change.
 */
public final class SettingTable {
    private static final List<Setting<?>> ROWS = new ArrayList<>();
    private static final int DEFAULT_PORT = 7946;
    private static final String HOW_TO_GET_A_KEY =
            "generate one with \"grapevine keygen\" or \"openssl rand -base64 32\"";

    /** What Spring and Kubernetes leave in place of a variable that is not set. */
    private static final Pattern PLACEHOLDER = Pattern.compile("\\$[{(]([\\w.-]+)[})]");

    /** The node multiplies an interval and adds it to its clock, which overflows after 292 years. */
    private static final Duration MAX_INTERVAL = ChronoUnit.DECADES.getDuration();

    public static final Setting<String> CLUSTER =
            row(Setting.of("cluster", TEXT, "default", """
            The cluster's name. Packets from other clusters are dropped before they are decoded.""").parsedBy(SettingTable::checkCluster));

    public static final Setting<String> BIND =
            row(Setting.of("bind", TEXT, "127.0.0.1:0", """
            The IP address to bind for both UDP and TCP, such as `10.0.0.5` or `[::]:7946`. Without a port it is 7946, and \
            port 0 picks a free one. Either wildcard, `0.0.0.0` or `[::]`, serves IPv4 and IPv6, as far as the host has them.""").parsedBy(SettingTable::parseBind));

    public static final Setting<String> ADVERTISE =
            row(Setting.<String>of("advertise", TEXT, null, """
            The address at which other nodes reach this one, if it differs from the bound address. It is an IP address, \
            an interface such as `eth0`, or a host name, which is resolved again and again; without a port, the bound one \
            applies. By default a node on a wildcard advertises the address that reaches its seeds, and then the one that \
            a peer observes.""").parsedBy(SettingTable::checkAdvertise));

    public static final Setting<List<String>> SEEDS =
            row(Setting.of("seeds", LIST, List.<String>of(), """
            The nodes to join through, as `host:port` or `[v6]:port`. Without a port, this node's own applies. A host \
            name stands for all its addresses. The node resolves it again and retries indefinitely.""").parsedBy(seeds -> seeds.forEach(SeedParser::parse)));

    public static final Setting<Duration> COLD_START_TIMEOUT =
            row(timeout("cold-start-timeout", Duration.ofNanos(MemberCommand.ExpectSeeds.DEFAULT_TIMEOUT_NANOS), """
            How long the seeds may stay silent before this node assumes that no cluster is running yet, and becomes ready \
            without them. A node cannot tell that from a partition, so choose a long timeout if starting empty is worse \
            than starting late. Seeds that are this node itself are not waited for. There is no cold start while a seed \
            has another key, certificate or cluster name, or a provider lists one as ready."""));

    public static final Setting<Map<String, String>> TAGS =
            row(Setting.of("tags", MAP, Map.<String, String>of(), """
            This node's tags, which all nodes see. Together they may take 512 bytes.""").parsedBy(Arguments::tags));

    public static final Setting<Profile> PROFILE = row(Setting.of("profile", CHOICE, Profile.LAN, """
            The kind of network, which selects the timeouts."""));

    public static final Setting<Duration> PROBE_INTERVAL = row(interval("probe-interval", null, """
            The time between the failure detector's probes. A longer one sends less traffic and detects crashes later; \
            `grapevine sim sweep` shows by how much. The default comes from the profile (LAN: 1 s)."""));

    public static final Setting<Duration> SUSPICION_TIMEOUT = row(interval("suspicion-timeout", null, """
            How long a suspect has to refute before it is declared failed, in a cluster of ten. It grows with the cluster. \
            A longer one tolerates longer pauses and detects crashes later. The default comes from the profile (LAN: 400 ms)."""));

    public static final Setting<Double> PHI_ACCRUAL =
            row(Setting.<Double>of("phi-accrual", NUMBER, null, """
            The threshold of the phi accrual failure detector (Hayashibara et al., 2004), typically 8. That detector adapts \
            the time until a suspicion to the delays that it has seen from each node, in proportion to the threshold. By \
            default it is off, and a node has half a probe interval to respond.""").within("positive", phi -> phi > 0));

    public static final Setting<Duration> REAP_FAILED_AFTER =
            row(interval("reap-failed-after", Duration.ofDays(3), """
            How long a node stays failed before it is reaped. It then counts as having left, and its node state and \
            services are deleted. The shortest setting in the cluster applies."""));

    public static final Setting<Boolean> PARTIAL_VIEW = row(flag("partial-view", """
            Keeps a partial view (HyParView) instead of the full member list, for very large clusters. All nodes of the \
            cluster must use it. Rumors, topics and aggregates still reach every node; features that need the full \
            member list are rejected."""));

    public static final Setting<GossipMode> GOSSIP_MODE =
            row(Setting.of("gossip-mode", CHOICE, GossipMode.PUSH_PULL, """
            How rumors are exchanged."""));

    public static final Setting<Long> FANOUT = row(between("fanout", INTEGER, 1, 1, RumorSettings.MAX_FANOUT, """
            The number of random peers that are contacted in each rumor round."""));

    public static final Setting<Duration> GOSSIP_INTERVAL = row(interval("gossip-interval", null, """
            The time between rumor rounds. The default comes from the profile (LAN: 200 ms)."""));

    public static final Setting<TransportMode> TRANSPORT =
            row(Setting.of("transport", CHOICE, TransportMode.AUTO, """
            The IP protocols: UDP and TCP, or only TCP, in which case no UDP socket is opened."""));

    public static final Setting<Long> MAX_PACKET_BYTES = row(between(
            "max-packet-bytes",
            SIZE,
            TransportSettings.DEFAULT.maxPacketBytes(),
            TransportSettings.MIN_PACKET_BYTES,
            TransportSettings.MAX_PACKET_BYTES,
            "The largest UDP payload that path MTU discovery tries."));

    public static final Setting<String> ENCRYPTION_KEY =
            row(Setting.<String>of("encryption-key", TEXT, null, """
            The key that encrypts all traffic with AES-256-GCM, the same on all nodes. It is 32 bytes in Base64, as \
            `grapevine keygen` prints them, or 64 hexadecimal digits. Up to seven further keys may follow after commas; \
            they only decrypt.""").parsedBy(SettingTable::parseKeys));

    public static final Setting<EncryptionMode> ENCRYPTION_MODE =
            row(Setting.of("encryption-mode", CHOICE, EncryptionMode.REQUIRE, """
            The stage of switching encryption on or off, or of moving from a key to TLS."""));

    public static final Setting<Boolean> ALLOW_PLAINTEXT = row(flag("allow-plaintext", """
            Allows unencrypted traffic on an address other than loopback, where anyone on the network can read and forge \
            packets. Without this, such a node fails to start unless it has an encryption key or TLS."""));

    public static final Setting<List<String>> TLS_ALLOW =
            row(Setting.of("tls.allow", LIST, List.<String>of(), """
            Patterns of subject alternative names, of which a peer's certificate must match one. Without any, every \
            certificate of a trusted CA is admitted.""").parsedBy(Admission::checked));

    public static final Setting<List<String>> TLS_DENY =
            row(Setting.of("tls.deny", LIST, List.<String>of(), """
            Patterns of subject alternative names that are refused.""").parsedBy(Admission::checked));

    public static final Setting<Path> TLS_DENY_FILE = row(Setting.<Path>of("tls.deny-file", PATH, null, """
            A file with more patterns that are refused, one per line. The node reads it once a second."""));

    public static final Setting<String> TLS_MEMBER_NAME =
            row(Setting.<String>of("tls.member-name", TEXT, null, """
            A pattern that ties each node's name to its certificate, such as `{name}.example.org`.""").parsedBy(Admission::checkedNameRule));

    public static final Setting<Duration> TLS_CA_OVERLAP =
            row(Setting.<Duration>of("tls.ca-overlap", DURATION, null, """
            How long a CA stays trusted after a new one of the same name has replaced it, together with this node's \
            certificate. The default is ten minutes, and zero distrusts it at once.""")
                    .within("from zero to ten years", time -> !time.isNegative() && time.compareTo(MAX_INTERVAL) <= 0));

    public static final Setting<Path> DATA_DIRECTORY = row(Setting.<Path>of("data-directory", PATH, null, """
            The directory in which the node's generation, peer addresses and replicated state survive a restart. Each node \
            needs its own. By default nothing is persisted."""));

    public static final Setting<Duration> FSYNC_INTERVAL =
            row(Setting.of("fsync-interval", DURATION, Duration.ofSeconds(1), """
            The longest delay between a write and its fsync. Zero syncs every batch of writes at once. This bounds what a \
            power failure can lose; a crash of the process loses nothing that was handed to the operating system.""")
                    .within("from zero to ten years", time -> !time.isNegative() && time.compareTo(MAX_INTERVAL) <= 0));

    public static final Setting<Duration> DRAIN_TIMEOUT = row(timeout("drain-timeout", Duration.ofSeconds(20), """
            How long a graceful leave waits for other nodes to confirm this node's acknowledged writes. A limit on the \
            bandwidth of state replication slows that down."""));

    public static final Setting<Long> HEAP_BYTES = row(atLeast("heap-bytes", 1, """
            The heap that the node's queues and buffers are sized for. Each listener's queue holds a sixteenth of it, \
            between 4 and 64 MiB, and decoded values take up to an eighth. \
            Set it if several nodes share a JVM. The default is the JVM's maximum heap, and 1 GiB in \
            the testkit."""));

    public static final Setting<Long> TOPIC_BUFFER_BYTES =
            row(atLeast("topic-buffer-bytes", ProtocolSettings.MIN_TOPIC_BUFFER_BYTES, """
            The memory for topic messages that are retained for retransmission. The default is 1/32 of the heap, between \
            2 and 32 MiB."""));

    public static final Setting<Long> STATE_BYTES_PER_SECOND =
            row(atLeast("state-bytes-per-second", ProtocolSettings.MIN_STATE_BYTES_PER_SECOND, """
            A limit on the average bandwidth of state replication, to protect a shared or metered link. Small writes have \
            priority, with up to half of it. By default only the network and the receivers set the pace."""));

    public static final Setting<Duration> MAX_SEPARATION =
            row(Setting.of("max-separation", DURATION, Duration.ofNanos(StateSettings.DEFAULT_SEPARATION_NANOS), """
            For how long nodes may be apart, cut off or stopped, and still merge their replicated state exactly. One that \
            returns later sets its state aside. Deletes are remembered for this long, at 24 bytes each.""")
                    .within(
                            "from 10 s to ten years",
                            time -> time.compareTo(Duration.ofNanos(StateSettings.MIN_SEPARATION_NANOS)) >= 0
                                    && time.compareTo(MAX_INTERVAL) <= 0));

    public static final Setting<Boolean> DISCARD_SET_ASIDE = row(flag("discard-set-aside", """
            Discards replicated state that this node must not merge with the cluster's, as suits a cache. By default the node \
            keeps it and reports `STATE_SET_ASIDE`, until an operator imports or discards it."""));

    public static final Setting<Boolean> DISABLE_INSPECTION = row(flag("disable-inspection", """
            Rejects the requests of tools such as `grapevine members` and `doctor`. By default the node responds to any \
            client that has the encryption key, or to any client at all in an unencrypted cluster."""));

    public static final Setting<Boolean> ALLOW_MANAGEMENT_WRITES = row(flag("allow-management-writes", """
            Lets the CLI change the cluster through this node, as `grapevine force-leave`, `state import`, `state delete` \
            and `keyring` do. The caller needs the encryption key or an admitted certificate; in an unencrypted cluster it \
            must be on this host. Each write is logged with its caller."""));

    public static final Setting<Path> RECORD = row(Setting.<Path>of("record", PATH, null, """
            The directory in which all inputs of this node are recorded, so that `grapevine replay` can reproduce the run \
            exactly."""));

    public static final Setting<Long> RECORD_MAX_BYTES =
            row(atLeast("record-max-bytes", RecorderSettings.MIN_BYTES, """
            The size limit of the recording. Beyond it the oldest segment is deleted, and exact replay is no longer \
            possible. The default is 64 MiB."""));

    /** All rows, in the order of the reference page. */
    public static final List<Setting<?>> ALL = List.copyOf(ROWS);

    private SettingTable() {}

    private static <T> Setting<T> row(Setting<T> setting) {
        ROWS.add(setting);
        return setting;
    }

    private static Setting<Boolean> flag(String name, String meaning) {
        return Setting.of(name, FLAG, false, meaning);
    }

    private static Setting<Duration> timeout(String name, Duration defaultValue, String meaning) {
        return Setting.of(name, DURATION, defaultValue, meaning).within("positive", Duration::isPositive);
    }

    private static Setting<Duration> interval(String name, @Nullable Duration defaultValue, String meaning) {
        return Setting.of(name, DURATION, defaultValue, meaning)
                .within(
                        "positive and at most ten years",
                        time -> time.isPositive() && time.compareTo(MAX_INTERVAL) <= 0);
    }

    private static Setting<Long> between(
            String name, Setting.Type type, long defaultValue, long min, long max, String meaning) {
        return Setting.of(name, type, defaultValue, meaning)
                .within("from " + min + " to " + max, value -> value >= min && value <= max);
    }

    private static Setting<Long> atLeast(String name, long min, String meaning) {
        String range =
                min == 1 ? "positive" : "at least " + (min < 1 << 20 ? (min >> 10) + " KiB" : (min >> 20) + " MiB");
        return Setting.<Long>of(name, SIZE, null, meaning).within(range, bytes -> bytes >= min);
    }

    private static void checkCluster(String name) {
        if (name.isBlank()) throw new InvalidSettingException(CLUSTER, " must not be blank");
    }

    /** Parses a value of {@link #BIND}. */
    public static Address parseBind(String text) {
        Address address = Address.parse(text, DEFAULT_PORT);
        if (address == null)
            throw new InvalidSettingException(
                    "invalid ", BIND, " address \"" + text + "\": expected IP or IP:PORT, such as 10.0.0.5:7946");
        return address;
    }

    private static void checkAdvertise(String text) {
        Address literal = Address.parse(text, DEFAULT_PORT);
        String error = literal == null ? SeedParser.validate(text) : null;
        if (literal != null && (literal.isWildcard() || literal.port() == 0))
            error = "other nodes cannot reach a wildcard or port 0";
        if (error != null)
            throw new InvalidSettingException("invalid ", ADVERTISE, " address \"" + text + "\": " + error);
    }

    /** Parses a value of {@link #ENCRYPTION_KEY}. No error shows a key. */
    public static EncryptionKeys parseKeys(@Nullable String text) {
        if (text == null || text.isBlank())
            throw new InvalidSettingException(ENCRYPTION_KEY, " is not set; " + HOW_TO_GET_A_KEY);
        return EncryptionKeys.ofAll(
                Arrays.stream(text.split(",", -1)).map(SettingTable::parseKey).toList());
    }

    private static byte[] parseKey(String text) {
        Matcher placeholder = PLACEHOLDER.matcher(text.strip());
        if (placeholder.matches())
            throw new InvalidSettingException(
                    ENCRYPTION_KEY,
                    " is not set: the variable " + placeholder.group(1) + " has no value; " + HOW_TO_GET_A_KEY);
        return EncryptionKeys.parse(text)
                .orElseThrow(() -> new InvalidSettingException(
                        ENCRYPTION_KEY, " must be 32 bytes in Base64; " + HOW_TO_GET_A_KEY));
    }
}
