package dev.grapevine.bench.harness;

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

/**
 * Where and how results were measured.
 *
 * @param versions of the other libraries, by artifact
 */
public record Setup(
        String command, String date, String commit, String machine, String java, Map<String, String> versions) {
    private static final Pattern JAR =
            Pattern.compile("/(jgroups|hazelcast|infinispan|aeron)(?:-core|-driver)?-([0-9][^/:]*)\\.jar");

    /** Describes this process. {@code bench/peers/launch} sets the system properties. */
    public static Setup current(String command, List<String> arguments) throws IOException {
        String processor = Files.readAllLines(Path.of("/proc/cpuinfo")).stream()
                .filter(line -> line.startsWith("model name"))
                .map(line -> line.substring(line.indexOf(':') + 1).trim())
                .findFirst()
                .orElse(System.getProperty("os.arch"));
        Map<String, String> versions = new TreeMap<>();
        for (Matcher jar = JAR.matcher(System.getProperty("java.class.path")); jar.find(); )
            versions.put(jar.group(1), jar.group(2));
        return new Setup(
                (command + " " + String.join(" ", arguments)).trim(),
                LocalDate.now(ZoneOffset.UTC).toString(),
                System.getProperty("bench.commit", "unknown"),
                Runtime.getRuntime().availableProcessors() + " cores (" + processor + "), Linux, loopback"
                        + (hasOwnNetwork() ? " with an MTU of 1,500" : ""),
                Runtime.version().toString(),
                versions);
    }

    /** Returns whether the run has a network namespace of its own. */
    public static boolean hasOwnNetwork() {
        return Boolean.getBoolean("bench.ownNetwork");
    }
}
