package dev.grapevine.state;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class SipHashTest {
    /** The values are those of {@code hash(text.encode("utf-16le"))} in Python 3.11 or later, with PYTHONHASHSEED=0. */
    @Test
    void hashesEqualThoseOfPython() {
        assertThat(SipHash.of(0, "a".getBytes(UTF_16LE))).isEqualTo(-7264007431688190766L);
        assertThat(SipHash.of(0, "abcd".getBytes(UTF_16LE))).isEqualTo(-3836721697479483590L);
        assertThat(SipHash.of(0, "key-é€12345".getBytes(UTF_16LE))).isEqualTo(-3570905525866536853L);
    }

    @Test
    void hashesDependOnTheSecret() {
        assertThat(SipHash.of(1, "a".getBytes(UTF_16LE))).isNotEqualTo(SipHash.of(0, "a".getBytes(UTF_16LE)));
    }
}
