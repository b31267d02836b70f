package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.SeedProvider.Context;
import dev.grapevine.SeedProvider.Coverage;
import dev.grapevine.SeedProvider.Listing;
import dev.grapevine.core.Address;
import dev.grapevine.seeds.DnsSrvSeeds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The SRV provider against CoreDNS, which is also the name server of Kubernetes. */
@Tag("long")
class DnsSrvSeedsIT {
    private static final Context NODE = new Context("shop", "a", Address.loopback(1), Duration.ofSeconds(10), false);

    @Test
    void nodesAndAgentsJoinThroughSrvRecords(@TempDir Path folder) throws Exception {
        int port = Ports.free();
        String server = "127.0.0.1:" + port;
        DnsSrvSeeds gossip = DnsSrvSeeds.of("_gossip._tcp.shop.test").withNameServer(server);
        try (Grapevine first = Grapevine.start("first");
                Grapevine second =
                        Grapevine.builder("second").seedProvider(gossip).start()) {
            await().untilAsserted(() -> assertThat(second.health().toString()).contains("DNS SRV", "no answer"));
            StringBuilder zone = new StringBuilder("""
                    $ORIGIN shop.test.
                    @ 60 IN SOA ns hostmaster 1 60 60 60 60
                    first IN A 127.0.0.1
                    six IN AAAA ::1
                    _gossip._tcp IN SRV 0 0 %d first
                    _mixed._tcp IN SRV 2 0 1 first
                    _mixed._tcp IN SRV 1 0 2 six
                    _mixed._tcp IN SRV 3 0 3 elsewhere.test.
                    _none._tcp IN SRV 0 0 0 .
                    """.formatted(first.port()));
            for (int i = 1; i <= 1_000; i++) zone.append("_many._tcp IN SRV 0 0 " + i + " first\n");
            Files.writeString(folder.resolve("zone"), zone);
            Files.writeString(
                    folder.resolve("Corefile"), "shop.test:" + port + " {\nbind 127.0.0.1\nlog\nfile zone\n}\n");

            try (ChildProcess coreDns = new ChildProcess(
                    new ProcessBuilder(Prerequisites.condaProgram("coredns")).directory(folder.toFile()))) {
                coreDns.awaitOutput("CoreDNS-");
                second.awaitMembers(2);
                coreDns.awaitOutput("SRV IN _gossip");
                assertThat(coreDns.output())
                        .as("the target's address came with the answer")
                        .doesNotContain("A IN first");
                assertThat(DnsSrvSeeds.of("_mixed._tcp.shop.test")
                                .withNameServer(server)
                                .seeds(NODE))
                        .containsExactly("[0:0:0:0:0:0:0:1]:2", "127.0.0.1:1", "elsewhere.test:3");
                assertThat(DnsSrvSeeds.of("_many._tcp.shop.test")
                                .withNameServer(server)
                                .seeds(NODE))
                        .hasSize(100)
                        .startsWith("127.0.0.1:1");
                for (String empty : new String[] {"_none._tcp.shop.test.", "_unknown._tcp.shop.test."})
                    assertThat(DnsSrvSeeds.of(empty).withNameServer(server).list(NODE))
                            .as(empty)
                            .isEqualTo(new Listing(List.of(), List.of(), Coverage.SAMPLE));
                assertThatIOException()
                        .as("a refusal is not an empty list")
                        .isThrownBy(() -> DnsSrvSeeds.of("other.test.")
                                .withNameServer(server)
                                .seeds(NODE));

                try (AgentProcess agent = new AgentProcess(
                        "agent", "provider=srv service=gossip domain=shop.test name_server=" + server)) {
                    agent.awaitBody("/v1/agent/members", "second");
                }
            }
        }
    }

    @Test
    void anUnknownProviderIsAUsageError() throws Exception {
        assertThat(ChildProcess.run(2, Distribution.process("agent", "--join", "provider=aws tag_key=a"))
                        .lines())
                .singleElement()
                .asString()
                .contains("join provider=aws: unknown provider");
    }
}
