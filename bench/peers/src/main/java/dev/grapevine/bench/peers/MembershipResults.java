package dev.grapevine.bench.peers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tools.jackson.databind.json.JsonMapper;

/** One run of {@link MembershipBench}, as {@code scripts/figures} reads it. */
record MembershipResults(
        String command,
        String date,
        int members,
        Map<String, String> versions,
        Map<String, Map<String, Double>> libraries) {
    private static final Path PUBLISHED = Path.of("docs/reference/performance/membership.json");
    private static final Path GO_MODULE = Path.of("bench/peers/memberlist/go.mod");

    static MembershipResults of(List<String> arguments, int members, Map<String, Map<String, Double>> libraries)
            throws IOException {
        Map<String, String> versions = new TreeMap<>();
        versions.put("JGroups", find("/jgroups-([0-9][^/:]*)\\.jar", System.getProperty("java.class.path")));
        versions.put("memberlist", find("hashicorp/memberlist v(\\S+)", Files.readString(GO_MODULE)));
        String command = "bench/peers/run membership " + String.join(" ", arguments);
        return new MembershipResults(command, LocalDate.now(ZoneOffset.UTC).toString(), members, versions, libraries);
    }

    private static String find(String regex, String text) {
        Matcher matcher = Pattern.compile(regex).matcher(text);
        return matcher.find() ? matcher.group(1) : "unknown";
    }

    void publish() throws IOException {
        String json = new JsonMapper().writerWithDefaultPrettyPrinter().writeValueAsString(this);
        Files.writeString(PUBLISHED, json + "\n");
        System.err.println("Recorded in " + PUBLISHED + ". Next: scripts/figures tables");
    }
}
