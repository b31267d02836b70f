package dev.grapevine.settings;

import static dev.grapevine.Clusters.local;
import static dev.grapevine.Clusters.seed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SeedParserTest {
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
                "a b:7946        | is not a valid host name",
                ":7946           | is not a valid host name",
                "10.0.0.256:7946 | is not a valid IPv4 address",
                "''              | must not be empty",
                "a:7946,,b:7946  | must not be empty",
            })
    void aMalformedSeedIsRejectedWithTheReason(String seed, String reason) {
        assertThatThrownBy(() -> Grapevine.builder("a").seeds("127.0.0.1:7946", seed))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageStartingWith("seeds: invalid seed \"")
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "a:1", "10.0.0.5:7946", "[::1]:7946", "[fe80::1]", "my_db-0.svc.cluster.local.:65535"})
    void aValidSeedIsAccepted(String seed) {
        assertThat(SeedParser.parse(seed)).containsExactly(seed);
    }

    @Test
    void nullSettingsAreNamed() {
        assertThatThrownBy(() -> local("a").seeds(System.getenv("NOT_SET"))).hasMessage("seeds must not contain null");
        assertThatThrownBy(() -> local("a").encryptionKey(System.getenv("NOT_SET")))
                .hasMessageStartingWith("encryptionKey is not set");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "${GRAPEVINE_KEY}", "$(GRAPEVINE_KEY)"})
    void aKeyFromAVariableWithoutAValueIsNotSet(String key) {
        assertThatThrownBy(() -> local("a").encryptionKey(key)).hasMessageStartingWith("encryptionKey is not set");
    }

    @Test
    void oneStringMayNameSeveralSeeds() {
        assertThat(SeedParser.parse("a:7946, 10.0.0.5:7946 ,[::1]:7946"))
                .containsExactly("a:7946", "10.0.0.5:7946", "[::1]:7946");
    }
}
