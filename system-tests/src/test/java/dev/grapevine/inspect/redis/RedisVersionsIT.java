package dev.grapevine.inspect.redis;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.system.Prerequisites;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/**
 * Runs {@link RedisInspectorIT} against Valkey 9 and Redis 8, which micromamba installs from conda-forge into {@code target}.
 * {@code -Dvalkey.version} and {@code -Dredis.version} select other releases.
 *
 * <pre>
 * scripts/maven -Plong verify -pl system-tests -am -Dit.test=RedisVersionsIT \
 *     -Dfailsafe.failIfNoSpecifiedTests=false
 * </pre>
 */
@Tag("long")
class RedisVersionsIT {
    @Nested
    class Valkey extends RedisInspectorIT {
        Valkey() throws Exception {}

        @Override
        String executable() throws Exception {
            return install("valkey-server", System.getProperty("valkey.version", "9"));
        }
    }

    @Nested
    class Redis extends RedisInspectorIT {
        Redis() throws Exception {}

        @Override
        String executable() throws Exception {
            return install("redis-server", System.getProperty("redis.version", "8"));
        }
    }

    /** Installs a conda-forge package, and returns the path of the executable with the same name. */
    private static String install(String name, String version) throws Exception {
        Path prefix = Files.createDirectories(Path.of("target", "peers"))
                .resolve(name + "-" + version)
                .toAbsolutePath();
        Path executable = prefix.resolve("bin").resolve(name);
        if (!Files.isExecutable(executable)) {
            Prerequisites.requireProgram("micromamba", "https://mamba.readthedocs.io");
            Process process = new ProcessBuilder(
                            "micromamba",
                            "create",
                            "-y",
                            "-q",
                            "-p",
                            prefix.toString(),
                            "-c",
                            "conda-forge",
                            name + "=" + version)
                    .redirectErrorStream(true)
                    .start();
            String output = String.join("\n", process.inputReader().lines().toList());
            assertThat(process.waitFor()).as(output).isZero();
        }
        return executable.toString();
    }
}
