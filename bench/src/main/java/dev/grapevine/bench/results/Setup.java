package dev.grapevine.bench.results;

import dev.grapevine.bench.library.Library;
import java.io.IOException;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where and how results were measured. What was not recorded is empty.
 *
 * @param versions of the other libraries, by their names in lower case
 */
public record Setup(
        String command, String date, String commit, String machine, String java, Map<String, String> versions) {
    private static final Pattern JAR = Pattern.compile(
            "/(jgroups|hazelcast|infinispan|aeron|redisson|scalecube|pekko)(?:-core|-driver|-cluster(?:_[0-9.]+)?)?-([0-9][^/:]*)\\.jar");
    private static final Pattern GO_MODULE = Pattern.compile("hashicorp/(memberlist) v(\\S+)");

    /** Describes this process. {@code bench/run} sets the commit. */
    public static Setup current(List<String> arguments) throws IOException {
        String processor = Files.readAllLines(Path.of("/proc/cpuinfo")).stream()
                .filter(line -> line.startsWith("model name"))
                .map(line -> line.substring(line.indexOf(':') + 1).trim())
                .findFirst()
                .orElse(System.getProperty("os.arch"));
        Map<String, String> versions = new TreeMap<>();
        for (Matcher found : List.of(
                JAR.matcher(System.getProperty("java.class.path")),
                GO_MODULE.matcher(Files.readString(Path.of("bench/peers/memberlist/go.mod")))))
            while (found.find()) versions.put(found.group(1), found.group(2));
        return new Setup(
                "bench/run " + String.join(" ", arguments),
                LocalDate.now(ZoneOffset.UTC).toString(),
                System.getProperty("bench.commit", ""),
                String.format(
                        Locale.ROOT,
                        "%d cores (%s), Linux, loopback with an MTU of %,d",
                        Runtime.getRuntime().availableProcessors(),
                        processor,
                        NetworkInterface.getByName("lo").getMTU()),
                Runtime.version().toString(),
                versions);
    }

    /** Returns a line for the foot of a table. */
    public String describe(int runs, List<Library> libraries) {
        List<String> parts = new ArrayList<>();
        parts.add("`%s`: %s on %s".formatted(command, runs == 1 ? "one run" : runs + " runs", date)
                + (commit.isEmpty() ? "" : ", commit `" + commit + "`"));
        if (!machine.isEmpty()) parts.add(machine + "; JDK " + java);
        for (String product :
                libraries.stream().map(Library::product).distinct().toList()) {
            String version = versions.get(product.toLowerCase(Locale.ROOT));
            if (version != null) parts.add(product + " " + version);
        }
        return String.join("; ", parts) + ".\n";
    }
}
