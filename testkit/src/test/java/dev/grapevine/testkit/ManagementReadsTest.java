package dev.grapevine.testkit;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.ReplicatedState;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.Service;
import dev.grapevine.management.EntriesReport;
import dev.grapevine.management.HealthReport;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.ManagementRequest.Entries;
import dev.grapevine.management.ManagementRequest.Health;
import dev.grapevine.management.ManagementRequest.Rings;
import dev.grapevine.management.ManagementRequest.Selection;
import dev.grapevine.management.ManagementRequest.Services;
import dev.grapevine.management.ManagementRequest.State;
import dev.grapevine.management.ManagementRequest.Topics;
import dev.grapevine.management.ManagementRequest.Why;
import dev.grapevine.management.Paging;
import dev.grapevine.management.RingsReport.RingInfo;
import dev.grapevine.management.RingsReport.RingMember;
import dev.grapevine.management.ServicesReport;
import dev.grapevine.management.StateReport;
import dev.grapevine.management.TopicsReport;
import dev.grapevine.runtime.ExtensionHost;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

class ManagementReadsTest {
    static <R extends Record> R ask(Grapevine node, ManagementRequest<R> request) {
        return ExtensionHost.of(node).management("a test").ask(request);
    }

    static Selection select(String collection, String... keys) {
        return new Selection(collection, "", "", List.of(keys));
    }

    static RingInfo jobs(Grapevine node) {
        return ask(node, new Rings("jobs", "nightly")).rings().getFirst();
    }

    static Ring openJobs(Grapevine node) {
        return node.ring("jobs", RingOptions.exclusive(3));
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aNodeKeepsItsLastTenMinutesAndShowsNoProbeTimeWhileNoneIsAnswered(SimulatedCluster cluster) {
        cluster.awaitJoined();
        cluster.runFor(ofSeconds(620));
        var cut = cluster.partition(1);
        cluster.runFor(ofSeconds(30));
        cut.heal();
        cluster.runFor(ofSeconds(30));

        var samples =
                ask(cluster.node(0), new ManagementRequest.History("node-1")).samples();

        assertThat(samples.getLast().epochMillis() - samples.getFirst().epochMillis())
                .isBetween(590_000L, 600_000L);
        assertThat(samples.subList(0, 100)).allSatisfy(sample -> {
            assertThat(sample.stalenessMillis()).isLessThan(5_000);
            assertThat(sample.probeMicros()).isBetween(1L, 100_000L);
            assertThat(sample.sentBytesPerSecond()).isBetween(1L, 2_000L);
        });
        assertThat(samples).anyMatch(sample -> sample.stalenessMillis() > 20_000 && sample.probeMicros() == -1);
        assertThat(samples.getLast().stalenessMillis()).isLessThan(5_000);
    }

    @GrapevineTest(nodes = 12, seeds = 1)
    void aFailedNodeIsListedWithThoseThatHaveProbedIt(SimulatedCluster cluster) {
        cluster.awaitJoined();
        cluster.crash(5);
        cluster.runFor(ofSeconds(40));

        assertThat(ask(cluster.node(0), new ManagementRequest.Members("", Paging.FIRST))
                        .members())
                .allSatisfy(member -> {
                    if (member.name().equals("node-5"))
                        assertThat(member.suspectedBy()).hasSizeBetween(1, 10).doesNotContain("node-5", "");
                    else assertThat(member.suspectedBy()).isEmpty();
                });
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    void theHealthOfAllNamesThoseThatCannotAnswer(SimulatedCluster cluster) {
        cluster.settings(i -> i < 4
                ? Grapevine.builder("node-" + i)
                : Grapevine.builder("secret").disableInspection());
        cluster.add();
        cluster.awaitJoined();
        openJobs(cluster.node(1));
        cluster.crash(2);
        cluster.runFor(ofSeconds(40));
        cluster.pause(3);

        HealthReport report = ask(cluster.node(0), new Health(true));

        assertThat(report.unreachable())
                .isEqualTo(Map.of(
                        "node-2", "has failed", "node-3", "did not respond", "secret", "has disabled inspection"));
        assertThat(report.members().get(1).reasons()).anySatisfy(reason -> {
            assertThat(reason.kind()).isEqualTo("RING_UNAVAILABLE");
            assertThat(reason.command()).startsWith("grapevine ");
        });
        cluster.resume(3);
    }

    @GrapevineTest(nodes = 6, seeds = 3)
    void whyIsTheSameAtEveryMemberEvenOneThatJoinedLater(SimulatedCluster cluster) {
        cluster.powerOff(2);
        cluster.runFor(ofSeconds(40));
        Grapevine late = cluster.add();
        cluster.runFor(ofSeconds(5));
        assertThat(late.describe("node-2")).doesNotContain(" via ");
        assertThat(ask(late, new Why("node-2")).evidence().toString()).contains(" via ");
        for (String member : List.of("node-1", "node-2"))
            assertThat(cluster.up())
                    .extracting(node -> ask(node, new Why(member)))
                    .containsOnly(ask(late, new Why(member)));

        late.forceLeave("node-2").join();
        cluster.runFor(ofSeconds(2));
        assertThat(cluster.up())
                .extracting(node -> ask(node, new Why("node-2")))
                .containsOnly(ask(late, new Why("node-2")));
    }

    @GrapevineTest(nodes = 4, seeds = 1)
    void aMemberOutsideARingReportsItsOwnersAndWhyItHasStopped(SimulatedCluster cluster) {
        for (int i = 0; i < 3; i++) {
            openJobs(cluster.node(i));
            cluster.node(i).ring("shards");
        }
        Grapevine outsider = cluster.node(3);
        cluster.runFor(ofSeconds(20));
        assertThat(ask(outsider, new Rings("", "")).rings())
                .extracting(RingInfo::name, RingInfo::status, RingInfo::quorum, RingInfo::ownedShare)
                .containsExactly(tuple("jobs", "running", 2, 1.0), tuple("shards", "running", 0, 1.0));
        assertThat(jobs(outsider).keyOwners())
                .containsOnlyKeys(openJobs(cluster.node(0)).owner("nightly").orElseThrow());
        assertThatThrownBy(() -> ask(outsider, new Rings("job", ""))).hasMessageContaining("no member has a ring");

        cluster.crash(1);
        cluster.crash(2);
        cluster.runFor(ofSeconds(30));
        RingInfo stopped = jobs(outsider);
        assertThat(stopped.status()).isEqualTo("stopped");
        assertThat(stopped.keyOwners()).isEmpty();
        assertThat(stopped.problems().toString()).contains("no quorum");
        assertThat(stopped.members())
                .allMatch(RingMember::voter)
                .extracting(RingMember::status)
                .containsExactly("alive", "failed", "failed");

        cluster.crash(0);
        cluster.runFor(ofSeconds(30));
        assertThat(jobs(outsider).status()).isEqualTo("unknown");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aRingWhoseOwnersHaveAllFailedHasStoppedAndIsNotHealthy(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).tags(Map.of("weight", i == 2 ? "1" : "0")));
        for (Grapevine node : cluster.nodes()) node.ring("shards");
        cluster.runFor(ofSeconds(20));
        assertThat(ask(cluster.node(0), new Rings("", "")).rings())
                .extracting(RingInfo::status)
                .containsExactly("running");

        cluster.crash(2);
        cluster.runFor(ofSeconds(120));

        assertThat(ask(cluster.node(0), new Rings("", "")).rings())
                .extracting(RingInfo::status, RingInfo::ownedShare)
                .containsExactly(tuple("stopped", 0.0));
        assertThat(cluster.node(0).health().reasons().toString()).contains("ring shards has no owners");
    }

    @GrapevineTest(nodes = 2, seeds = 1)
    void everyTypeOfCollectionIsReadWithoutItsCodec(SimulatedCluster cluster) {
        ReplicatedState state = cluster.node(0).state();
        Grapevine reader = cluster.node(1);
        String text = "x" + "é".repeat(500);
        state.lwwMap("a", Codec.STRING).put("long", text, ofSeconds(600));
        state.lwwMap("a", Codec.BYTES).put("binary", new byte[] {0, -1});
        for (Grapevine node : cluster.nodes())
            node.state().multiValueMap("b", Codec.STRING).put("k", node.name());
        state.counter("c").add(7);
        state.set("c", Codec.STRING).add("element");
        state.nodeState(Codec.STRING).put("load", "high");
        cluster.runFor(ofSeconds(5));

        assertThat(ask(reader, new State("", Paging.FIRST)).collections())
                .extracting(info -> info.type() + " " + info.name() + " " + info.keys())
                .containsExactly("lww-map a 2", "multi-value-map b 1", "counter c 1", "set c 1", "node-state node-0 1");
        assertThat(values(reader, select("a"))).containsExactly("AP8=", text.substring(0, 128));
        assertThat(values(reader, select("a", "long"))).containsExactly(text);
        assertThat(values(reader, select("b"))).containsExactlyInAnyOrder("node-0", "node-1");
        assertThat(values(reader, select("node-0"))).containsExactly("high");
        assertThat(values(reader, new Selection("c", "counter", "", List.of()))).containsExactly("7");
        assertThatThrownBy(() -> values(reader, select("c"))).hasMessageContaining("[set, counter] with --type");
    }

    private static List<String> values(Grapevine node, Selection selection) {
        return ask(node, new Entries(selection, Paging.FIRST)).entries().stream()
                .flatMap(entry -> entry.values().stream())
                .map(EntriesReport.ValueInfo::value)
                .toList();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void pagesOfAnySizeAddUpToTheWhole(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        for (int i = 0; i < 12; i++) {
            node.state().lwwMap("map", Codec.STRING).put("k".repeat(i), "v");
            node.state().counter("c" + i).add(1);
            cluster.node(i % 3).onMessage("t" + i / 2, Codec.STRING, message -> {});
            cluster.node(i % 3).services().register(Service.named("s" + i / 2));
        }
        cluster.runFor(ofSeconds(5));

        assertPages(node, page -> new Entries(select("map"), page), EntriesReport::entries, EntriesReport::next);
        assertPages(node, page -> new State("c", page), StateReport::collections, StateReport::next);
        assertPages(node, page -> new Topics("", page), TopicsReport::topics, TopicsReport::next);
        assertPages(node, page -> new Services("", page), ServicesReport::instances, ServicesReport::next);
    }

    private static <R extends Record> void assertPages(
            Grapevine node,
            Function<Paging, ManagementRequest<R>> request,
            Function<R, List<?>> rows,
            Function<R, String> next) {
        for (int limit : new int[] {1, 5, 12}) {
            List<Object> all = new ArrayList<>();
            String from = "";
            do {
                R page = ask(node, request.apply(new Paging(from, limit)));
                assertThat(rows.apply(page)).hasSizeBetween(1, limit);
                all.addAll(rows.apply(page));
                from = next.apply(page);
            } while (!from.isEmpty());
            assertThat(all).hasSize(12).isEqualTo(rows.apply(ask(node, request.apply(Paging.FIRST))));
        }
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    void aMemberWithAPartialViewAnswersForItself(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).partialView());

        Grapevine node = cluster.add();
        cluster.runFor(ofSeconds(5));

        assertThat(ask(node, new Health(true)).unreachable().toString()).contains("partial view");
        assertThat(ask(node, new Why("node-0")).witness()).isEqualTo("node-1");
        assertThat(ask(node, new Services("", Paging.FIRST)).instances()).isEmpty();
    }
}
