package dev.grapevine.inspect.cassandra;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CqlConnectionTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
    another protocol,  48545450 2f312e31 20
    a huge frame,      84000000 08 7fffffff
    a negative length, 84000000 08 ffffffff
    too many rows,     84000000 08 00000010 00000002 00000004 00000001 7fffffff
    a huge value,      84000000 08 00000014 00000002 00000004 00000001 00000001 7fffffff
    a cut error,       84000000 00 00000006 00001000 ffff
    """)
    void aMalformedResponseIsAnError(String what, String hex) {
        CqlConnection connection = new CqlConnection(
                new ByteArrayInputStream(HexFormat.of().parseHex(hex.replace(" ", ""))),
                OutputStream.nullOutputStream());
        assertThatThrownBy(
                        () -> connection.execute(List.of(new CqlConnection.Query("", CqlConnection.Consistency.ONE))),
                        what)
                .isInstanceOf(IOException.class);
    }
}
