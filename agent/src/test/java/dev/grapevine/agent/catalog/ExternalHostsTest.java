package dev.grapevine.agent.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.LwwMap;
import dev.grapevine.agent.catalog.ExternalRecord.OfHost;
import dev.grapevine.agent.http.Json;
import dev.grapevine.state.Namespaces;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.Map;

@SuppressWarnings("FutureReturnValueIgnored") // waiting would let the node apply the writes one by one
class ExternalHostsTest {
    @GrapevineTest(nodes = 1, seeds = 1)
    void aRecordThatCameAndWentWithoutAnEventIsForgotten(SimulatedCluster cluster) {
        cluster.runFor(Duration.ofSeconds(1));
        ExternalHosts hosts = new ExternalHosts(cluster.node(0), host -> {}, service -> {});
        hosts.start();
        LwwMap<byte[]> map = cluster.node(0).state().lwwMap(Namespaces.EXTERNAL_SERVICES, Codec.BYTES);
        OfHost host = new OfHost("rds", "", "192.0.2.7", Map.of(), Map.of());
        String key = ExternalRecord.prefix("rds") + host.localKey();

        map.put("first", new byte[0]).join(); // from now on the node accepts writes ahead of applying them
        map.put(key, Json.write(host));
        hosts.reload("rds");
        assertThat(hosts.host("rds")).isPresent();
        map.remove(key);
        cluster.runFor(Duration.ofSeconds(1));
        hosts.reevaluate();

        assertThat(hosts.host("rds")).isEmpty();
    }
}
