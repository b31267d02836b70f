package dev.grapevine.inspect.serf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.types.Bytes;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SerfStateTest {
    @ParameterizedTest
    @ValueSource(strings = {"", "0000000161", "0a0161", "0261"})
    void theStateOfAnotherUserOfMemberlistIsSkipped(String hex) throws IOException {
        PushPull response =
                new PushPull(false, List.of(), Bytes.of(HexFormat.of().parseHex(hex)));

        assertThat(SerfState.of(response).clock()).isZero();
    }
}
