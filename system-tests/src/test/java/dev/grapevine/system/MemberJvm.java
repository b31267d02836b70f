package dev.grapevine.system;

import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The JVM of a test program that embeds the library. */
public final class MemberJvm {
    private static final String NEEDED =
            ".*classes|(grapevine|slf4j|bc[a-z]+|cron-utils|HikariCP|postgresql|jackson-core)-.*";

    /** Our own classes, and the libraries that members use. The service loader would open each of the tests' hundred other jars. */
    private static final String CLASS_PATH = Stream.of(
                    System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"))
                            .split(File.pathSeparator))
            .filter(entry -> Path.of(entry).getFileName().toString().matches(NEEDED))
            .collect(Collectors.joining(File.pathSeparator));

    private MemberJvm() {}

    /** Returns the command line up to the main class. */
    public static List<String> command(int heapMegabytes) {
        String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        return List.of(java, "@../.mvn/c1.options", "-Xmx" + heapMegabytes + "m", "-cp", CLASS_PATH);
    }
}
