package dev.grapevine.system.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.PeerIdentity;
import dev.grapevine.runtime.TlsCredentials;
import dev.grapevine.system.Prerequisites;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compares random chains and CA files with {@code openssl verify}. What it accepts must work. It commits to one issuer at each
 * step and so misses some paths; what works must therefore have a path that it accepts, for as long as the node says.
 */
@Tag("long")
class ChainsAgainstOpenSslIT {
    private static final int ROUNDS = Integer.getInteger("grapevine.rounds", 500);
    private static final int MAX_OTHERS = 7; // the JDK takes eight certificates from a client

    // An expired root comes only with its renewal, since the dates of a root are not checked.
    private static final List<String> TRUSTED = List.of(
            "root",
            "root",
            "root-expired root",
            "old-root",
            "namesake",
            "policy",
            "issuing",
            "issuing-expired",
            "cross-expired");

    @TempDir
    Path directory;

    @Test
    void aChainWorksIfAndOnlyIfOpenSslAcceptsAPathInIt() throws Exception {
        Prerequisites.requireProgram("openssl", "Debian package openssl");
        long seed = Long.getLong("grapevine.seed", System.nanoTime());
        Random random = new Random(seed);
        int accepted = 0;
        for (int round = 0; round < ROUNDS; round++) {
            String trusted = draw(TRUSTED, 1 + random.nextInt(2), random);
            String others = draw(Hierarchy.words(), random.nextInt(MAX_OTHERS + 1), random);
            if (compare(
                    trusted, others, random, "seed " + seed + ", trusting [" + trusted + "], with [" + others + "]"))
                accepted++;
        }
        assertThat(accepted).as("both outcomes are common").isBetween(ROUNDS / 5, ROUNDS * 4 / 5);
    }

    private static String draw(List<String> words, int count, Random random) {
        return random.ints(count, 0, words.size()).mapToObj(words::get).collect(Collectors.joining(" "));
    }

    private boolean compare(String trustedWords, String otherWords, Random random, String which) throws Exception {
        List<Issued> trusted = Hierarchy.of(trustedWords);
        List<Issued> others = Hierarchy.of(otherWords);
        List<Issued> file = new ArrayList<>(others);
        file.add(random.nextInt(file.size() + 1), Hierarchy.LEAF);
        SecretVolume files = new SecretVolume(directory);
        files.deliver(trusted, file, Hierarchy.LEAF);
        TlsCredentials node = TlsCredentials.check(files.provider().context());
        PeerIdentity own = node.identity();
        boolean works = node.fault() == null && own.notAfterMillis() > System.currentTimeMillis();

        SSLContext peer = Hierarchy.LEAF.jdkContext(others, Hierarchy.of("leaf"));
        assertThat(MemoryHandshake.dial(node, peer.createSSLEngine()))
                .as("a peer's chain counts as the node's own does: %s", which)
                .isEqualTo(works ? Optional.of(own) : Optional.empty());
        if (!works) {
            assertThat(verifies(trusted, others, Instant.now()))
                    .as("OpenSSL refuses it too: %s", which)
                    .isFalse();
            return false;
        }
        List<Issued> path = others.stream()
                .filter(each -> node.chain().contains(each.certificate()))
                .toList();
        Instant lastMinute = Instant.ofEpochMilli(own.notAfterMillis()).minusSeconds(60);
        boolean isConfirmed = false;
        for (Issued ca : trusted)
            isConfirmed = isConfirmed
                    || (verifies(List.of(ca), path, Instant.now()) && verifies(List.of(ca), path, lastMinute));
        assertThat(isConfirmed).as("OpenSSL accepts the path: %s", which).isTrue();
        return true;
    }

    private boolean verifies(List<Issued> trusted, List<Issued> others, Instant time) throws Exception {
        Files.writeString(directory.resolve("trusted"), Issued.pem(trusted));
        Files.writeString(directory.resolve("chain"), Issued.pem(List.of(Hierarchy.LEAF)) + Issued.pem(others));
        String command = "openssl verify -partial_chain -trusted trusted -untrusted chain -attime %s chain";
        Process process = new ProcessBuilder(
                        command.formatted(time.getEpochSecond()).split(" "))
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(output).containsAnyOf("chain: OK", "verification failed");
        return process.waitFor() == 0;
    }
}
