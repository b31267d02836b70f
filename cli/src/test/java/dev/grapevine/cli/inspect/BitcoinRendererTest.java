package dev.grapevine.cli.inspect;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BitcoinRendererTest {
    @Test
    void fiveThousandNodesFitOnOneScreen() {
        List<MemberInfo> members = IntStream.range(0, 5_000)
                .mapToObj(i -> Address.ipv4(0x0B00_0001 + i, 8333).toString())
                .map(address -> new MemberInfo(address, address, "alive", Map.of("agent", "/Satoshi:29.0/")))
                .toList();
        ClusterHealth health = new ClusterHealth(ClusterHealth.Status.UNKNOWN, "a test", List.of());
        String note = "Clients: Satoshi 29.0 (5000).";

        String html = BitcoinRenderer.render(new InspectionSnapshot(
                        "Bitcoin", "", health, members, List.of(), List.of(), List.of(), List.of(note)))
                .html();

        assertThat(html).contains("11.0.0.12:8333", "and 4988 more", note).doesNotContain("11.0.0.13:8333");
    }
}
