package dev.grapevine.ring;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The record outlasts every release, so its text is frozen here. */
class ArbiterRecordTest {
    private static final String TEXT = "id=48151623 epoch=7 fingerprint=ffffffffffffffff graceMillis=54000 nonce=2a";
    private static final ArbiterRecord RECORD = new ArbiterRecord(48_151_623, 7, -1, 54_000, 42);

    @Test
    void aLaterReleaseMayAppendFields() {
        assertThat(RECORD.format()).isEqualTo(TEXT);
        assertThat(ArbiterRecord.parse(TEXT + " later=1")).isEqualTo(RECORD);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "id=1 epoch=7 fingerprint=f graceMillis=54000 nonce=2a",
                "id=48151623 epoch=-7 fingerprint=f graceMillis=54000 nonce=2a",
                "id=48151623 epoch=7 fingerprint=f graceMillis=99999999999 nonce=2a"
            })
    void anythingElseIsNoRecord(String text) {
        assertThat(ArbiterRecord.parse(text)).isNull();
    }
}
