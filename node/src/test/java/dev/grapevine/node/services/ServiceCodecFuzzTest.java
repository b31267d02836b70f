package dev.grapevine.node.services;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.code_intelligence.jazzer.junit.FuzzTest;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Fuzzes the service registrations that peers replicate: no input throws. */
@Tag("slow")
class ServiceCodecFuzzTest {
    static Stream<Arguments> seeds() {
        String service = "web?address=a&port=80&weight=2&warning-weight=1&tagged=wan:b:81&expiry=PT10S&tag=t&meta=k:v"
                + "&check=id:name:passing:output:notes:http&generation=7";
        return Stream.of(Arguments.of(service.getBytes(UTF_8)));
    }

    @MethodSource("seeds")
    @FuzzTest
    void parsingNeverThrows(byte[] input) {
        String text = new String(input, UTF_8);
        ServiceCodec.name(text);
        ServiceCodec.generation(text);
        ServiceCodec.parse("id", text);
    }
}
