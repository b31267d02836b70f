package dev.grapevine;

import static dev.grapevine.Clusters.SOON;
import static dev.grapevine.Clusters.local;
import static dev.grapevine.Clusters.seed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SeedsTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "127.0.0.1:99999 | port from 1 to 65535",
                "127.0.0.1:0     | port from 1 to 65535",
                "10.0.0.5:79a6   | port from 1 to 65535",
                "10.0.0.5:+79    | port from 1 to 65535",
                "host:           | port from 1 to 65535",
                "[::1]:0         | port from 1 to 65535",
                "[::1            | port from 1 to 65535",
                "::1:7946        | without brackets",
                "http://a:7946   | port from 1 to 65535",
                "a b:7946        | cannot be the name of a host",
                ":7946           | cannot be the name of a host",
                "10.0.0.256:7946 | is no IPv4 address",
                "''              | is empty",
                "a:7946,,b:7946  | is empty",
            })
    void aMalformedSeedIsRefusedAtTheCallWithTheReason(String seed, String reason) {
        assertThatThrownBy(() -> Grapevine.builder("a").seeds("127.0.0.1:7946", seed))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("the seed \"")
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "a:1", "10.0.0.5:7946", "[::1]:7946", "[fe80::1]", "my_db-0.svc.cluster.local.:65535"})
    void aSeedThatCanBeLookedUpIsAccepted(String seed) {
        assertThat(SeedParser.parse(seed)).containsExactly(seed);
    }

    @Test
    void settingsFromUnsetVariablesAreNamed() {
        assertThatThrownBy(() -> local("a").seeds(System.getenv("NOT_SET")))
                .hasMessage("a seed is null: is its variable set?");
        assertThatThrownBy(() -> local("a").encryptionKey(System.getenv("NOT_SET")))
                .hasMessage("the key is null: is its variable set?");
    }

    @Test
    void aSeedWithoutAPortUsesTheKnownPortOfTheNode() {
        assertThatThrownBy(() -> local("a").seeds("localhost").start())
                .hasMessageContaining("the seed \"localhost\" has no port")
                .hasMessageContaining("HOST:PORT");
        assertThat(SeedParser.hasPort("[::1]")).isFalse();
        assertThat(SeedParser.hasPort("[::1]:1")).isTrue();
        assertThat(SeedParser.hasPort("a:1")).isTrue();
    }

    @Test
    void oneStringMayNameSeveralSeeds() {
        assertThat(SeedParser.parse("a:7946, 10.0.0.5:7946 ,[::1]:7946"))
                .containsExactly("a:7946", "10.0.0.5:7946", "[::1]:7946");
    }

    @Test
    void aRunningNodeRefusesAMalformedSeedAndAcceptsTheGoodOnesBehindIt() {
        try (Grapevine a = local("a").start();
                Grapevine b = local("b").start()) {
            assertThatThrownBy(() -> b.join("10.0.0.5:79a6", seed(a)).get(10, TimeUnit.SECONDS))
                    .hasMessageContaining("10.0.0.5:79a6");
            b.awaitMembers(2, SOON);
        }
    }
}
