package dev.grapevine.system;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Installs third-party programs once per machine, next to those of {@code scripts/conda-program}. */
public final class PeerCache {
    /** The script that copies the dependencies of a {@code pom.xml} to {@code lib}. */
    public static final String COPY_DEPENDENCIES = "\"$SCRIPTS/maven\" -B -q -DoutputDirectory=lib"
            + " org.apache.maven.plugins:maven-dependency-plugin:3.9.0:copy-dependencies";

    private static final Path ROOT =
            Path.of(System.getenv().getOrDefault("XDG_CACHE_HOME", System.getenv("HOME") + "/.cache"), "grapevine");

    private PeerCache() {}

    /**
     * Returns a directory with these files in which the shell script has succeeded. It is shared, so do not write to it.
     *
     * @param files the contents by file name; they and the script are the cache key
     */
    public static Path install(String name, Map<String, String> files, String script) {
        byte[] key = (new TreeMap<>(files) + script).getBytes(StandardCharsets.UTF_8);
        Path home = ROOT.resolve(name + "-" + UUID.nameUUIDFromBytes(key));
        if (Files.exists(home)) return home;
        try {
            Path partial = Files.createTempDirectory(Files.createDirectories(ROOT), "partial-");
            for (var file : files.entrySet()) Files.writeString(partial.resolve(file.getKey()), file.getValue());
            run(script, partial);
            Files.move(partial, home);
        } catch (IOException e) {
            if (!Files.exists(home)) throw new UncheckedIOException("cannot install " + name, e); // or another test did
        }
        return home;
    }

    private static void run(String script, Path directory) throws IOException {
        Path log = directory.resolve("install.log");
        ProcessBuilder builder = new ProcessBuilder(
                        "nice", "sh", "-ec", script) // other tests are running, in real time
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().put("SCRIPTS", Path.of("../scripts").toRealPath().toString());
        Process process = builder.start();
        process.onExit().completeOnTimeout(process, 15, TimeUnit.MINUTES).join();
        if (process.destroyForcibly().onExit().join().exitValue() != 0) throw new IOException(Files.readString(log));
    }
}
