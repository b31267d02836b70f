package dev.grapevine.serf.fuzz;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.serf.wire.Re2;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;

/** Fuzzes tag filters. The input is a regular expression, a zero byte, and a tag value. */
@Tag("slow")
class FilterFuzzTest {
    @FuzzTest
    void matchImpliesFind(byte[] input) {
        int end = 0;
        while (end < input.length && input[end] != 0) end++;
        String expression = new String(input, 0, end, StandardCharsets.UTF_8);
        String text = new String(input, end, input.length - end, StandardCharsets.UTF_8);
        Re2 compiled;
        try {
            compiled = new Re2(expression);
        } catch (IllegalArgumentException e) {
            return;
        }
        if (compiled.matches(text) && !compiled.find(text))
            throw new IllegalStateException(expression + " matches all of '" + text + "' but is not found in it");
    }
}
