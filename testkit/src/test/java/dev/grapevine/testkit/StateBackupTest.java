package dev.grapevine.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.ReplicatedState;
import dev.grapevine.StateBackup.Existing;
import dev.grapevine.StateBackup.Imported;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.provider.Arguments;

class StateBackupTest {
    private final SimulatedCluster cluster = SimulatedCluster.of(2, 1);

    @BeforeEach
    void join() {
        cluster.awaitJoined();
    }

    @AfterEach
    void close() {
        cluster.close();
    }

    private ReplicatedState state(int node) {
        return cluster.node(node).state();
    }

    private String export(int node, String... collections) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        state(node).backup().exportTo(out, collections);
        return out.toString(UTF_8);
    }

    private Imported importText(int node, String text, Existing existing) throws IOException {
        return cluster.await(state(node).backup().importFrom(new ByteArrayInputStream(text.getBytes(UTF_8)), existing));
    }

    private static String file(String... lines) {
        return "grapevine-state 1\n" + String.join("\n", lines) + "\nend\n";
    }

    private void stopAllAndStartEmpty() {
        cluster.crash(0);
        cluster.crash(1);
        cluster.start(0);
        cluster.start(1);
        cluster.awaitJoined();
    }

    @Test
    void everyTypeIsExportedAsItWasImported() throws IOException {
        String text = file(
                "counter bytes -5000000000000",
                "lww-map \"my map\" \"\" \"base64:\"",
                "lww-map \"my map\" base64:AA== base64:/wA=",
                "lww-map \"my map\" grüße \"two\\nlines, \\\"quoted\\\" \\\\\"",
                "multi-value-map carts bob pears",
                "multi-value-map carts bob \"\"",
                "set admins base64:/w==",
                "set admins \"expires=never\"");

        assertThat(importText(0, text, Existing.OVERWRITE)).isEqualTo(new Imported(7, 0, 0, 0, 0));

        assertThat(export(1)).isEqualTo(text);
        assertThat(state(1).counter("bytes").value()).isEqualTo(-5_000_000_000_000L);
        assertThat(state(1).lwwMap("my map", Codec.STRING).get("grüße")).hasValue("two\nlines, \"quoted\" \\");
        assertThat(state(1).multiValueMap("carts", Codec.STRING).get("bob").values())
                .containsExactly("pears", "");
        assertThat(state(1).set("admins", Codec.BYTES).contains(new byte[] {-1}))
                .isTrue();
        assertThat(importText(1, "\uFEFF# edited\r\n\r\n" + text.replace("\n", "\r\n"), Existing.OVERWRITE))
                .isEqualTo(new Imported(0, 0, 0, 7, 0));
    }

    @Test
    void anElementThatSeveralNodesHaveAddedIsUnchangedByAnImport() throws IOException {
        for (int node = 0; node < 2; node++) {
            state(node).set("admins", Codec.STRING).add("alice");
            cluster.runFor(ofSeconds(2));
        }
        assertThat(importText(0, export(0), Existing.OVERWRITE)).isEqualTo(new Imported(0, 0, 0, 1, 0));
    }

    @Test
    void aRestoredValueKeepsItsDeadline() throws IOException {
        state(0).lwwMap("sessions", Codec.STRING).put("short", "v", ofSeconds(5));
        state(0).lwwMap("sessions", Codec.STRING).put("long", "v", ofMinutes(2));
        state(0).set("online", Codec.STRING).add("alice", ofMinutes(2));
        state(0).counter("calls").add(3);
        cluster.await(state(0).counter("calls").add(4, ofMinutes(2)));
        String text = export(0);
        cluster.runFor(ofMinutes(1));
        stopAllAndStartEmpty();

        assertThat(importText(0, text, Existing.OVERWRITE)).isEqualTo(new Imported(3, 0, 0, 0, 1));
        assertThat(importText(1, text, Existing.OVERWRITE)).isEqualTo(new Imported(0, 0, 0, 3, 1));
        assertThat(state(1).counter("calls").value()).isEqualTo(7);
        state(1).counter("calls").add(10, ofMinutes(2));
        importText(1, text, Existing.OVERWRITE);
        assertThat(state(0).counter("calls").value()).isEqualTo(7);

        cluster.runFor(ofSeconds(65));
        assertThat(export(1)).isEqualTo(file("counter calls 3"));
    }

    @Test
    void whatExistsIsKeptOrOverwrittenAndNothingIsDeleted() throws IOException {
        importText(0, file("counter c 10", "lww-map m a old", "lww-map m b old", "set s x"), Existing.OVERWRITE);
        String text = file("counter c 4", "lww-map m a new", "lww-map m c new", "set s y");

        assertThat(importText(1, text, Existing.KEEP)).isEqualTo(new Imported(2, 0, 2, 0, 0));
        assertThat(export(0, "c", "m"))
                .isEqualTo(file("counter c 10", "lww-map m a old", "lww-map m b old", "lww-map m c new"));

        assertThat(importText(1, text, Existing.OVERWRITE)).isEqualTo(new Imported(0, 2, 0, 2, 0));
        assertThat(export(0))
                .isEqualTo(file(
                        "counter c 4", "lww-map m a new", "lww-map m b old", "lww-map m c new", "set s x", "set s y"));
    }

    @Test
    void whatTheApplicationWritesDuringAnImportIsKept() throws IOException {
        Stream<String> bulk = IntStream.range(0, 100).mapToObj(i -> "lww-map bulk" + i + " k " + "v".repeat(100_000));
        String text = file(Stream.concat(bulk, Stream.of("counter c 10", "lww-map m k old"))
                .toArray(String[]::new));
        var imported = state(0).backup().importFrom(new ByteArrayInputStream(text.getBytes(UTF_8)), Existing.KEEP);
        cluster.runUntil(() -> state(1).status().usedBytes("bulk0") > 0, ofSeconds(5));

        state(1).counter("c").add(1);
        state(1).lwwMap("m", Codec.STRING).put("k", "new");
        Imported outcome = cluster.await(imported);

        assertThat(export(1, "c", "m")).isEqualTo(file("counter c 1", "lww-map m k new"));
        assertThat(outcome).isEqualTo(new Imported(100, 0, 2, 0, 0));
    }

    @Test
    void aMemberThatHasJustStartedDoesNotCountTwice() throws IOException {
        importText(0, file("counter c 10"), Existing.OVERWRITE);
        cluster.restart(1);

        importText(1, file("counter c 10"), Existing.OVERWRITE);

        cluster.runFor(ofSeconds(5));
        assertThat(state(0).counter("c").value()).isEqualTo(10);
    }

    @Test
    void aMemberThatHasStartedCutOffNeitherImportsNorVouchesForItsExport() throws IOException {
        importText(0, file("counter orders 100"), Existing.KEEP);
        Fault partition = cluster.partition(1);
        cluster.restart(1);
        assertThatThrownBy(() -> export(1)).hasMessageContaining("is not current");
        assertThatThrownBy(() -> importText(1, file("counter orders 100"), Existing.KEEP))
                .hasMessageContaining("is not current");
        partition.heal();
        cluster.runFor(ofMinutes(1));
        assertThat(export(1)).isEqualTo(file("counter orders 100"));
    }

    @Test
    void aMemberThatIsCutOffDuringAnExportDoesNotVouchForIt() {
        for (int i = 0; i < 40; i++) // more than one page
        state(1).lwwMap("large", Codec.STRING).put("k" + i, "x".repeat(30_000)).join();
        ByteArrayOutputStream slow = new ByteArrayOutputStream() {
            @Override
            public void write(byte[] page) {
                if (size() == 0) {
                    cluster.partition(1);
                    cluster.eventually(
                            "it notices",
                            ofMinutes(1),
                            () -> !cluster.node(1).health().isCurrent());
                }
                writeBytes(page);
            }
        };
        assertThat(cluster.runUntil(() -> cluster.node(1).health().isReady(), ofMinutes(1)))
                .isTrue();

        assertThatThrownBy(() -> state(1).backup().exportTo(slow)).hasMessageContaining("is not current");
    }

    @Test
    void aMemberThatSetsStateAsideDuringAnExportDoesNotVouchForIt() {
        cluster.settings(
                i -> Grapevine.builder("n" + i).maxSeparation(ofMinutes(10)).reapFailedAfter(ofMinutes(1)));
        cluster.add();
        cluster.awaitJoined();
        for (int i = 0; i < 40; i++) // more than one page
        state(2).lwwMap("large", Codec.STRING).put("k" + i, "x".repeat(30_000)).join();
        cluster.runFor(ofSeconds(5));
        ByteArrayOutputStream slow = new ByteArrayOutputStream() {
            @Override
            public void write(byte[] page) {
                if (size() == 0) {
                    Fault partition = cluster.partition(2);
                    state(0).lwwMap("large", Codec.STRING).remove("k0");
                    cluster.runFor(ofMinutes(12));
                    partition.heal();
                    cluster.runFor(ofMinutes(2));
                    assertThat(state(2).backup().setAside()).isNotEmpty();
                    assertThat(cluster.node(2).health().isCurrent()).isTrue();
                }
                writeBytes(page);
            }
        };

        assertThatThrownBy(() -> state(2).backup().exportTo(slow)).hasMessageContaining("is not current");
    }

    @Test
    void twoImportsAtOnceDoNotCountTwice() throws IOException {
        for (int i = 0; i < 2; i++)
            state(0).backup()
                    .importFrom(new ByteArrayInputStream(file("counter c 10").getBytes(UTF_8)), Existing.OVERWRITE);

        cluster.runFor(ofSeconds(5));
        assertThat(state(1).counter("c").value()).isEqualTo(10);
    }

    @Test
    void theLibrarysOwnCollectionsAreExportedOnlyByName() throws IOException {
        cluster.await(state(0).lwwMap("grapevine/own", Codec.STRING).put("k", "v"));

        assertThat(export(0)).isEqualTo("grapevine-state 1\nend\n");
        assertThat(export(0, "grapevine/own")).contains("grapevine/own k v");
        assertThatThrownBy(() -> export(0, "typo")).hasMessageContaining("no map, set or counter 'typo'");
    }

    private static Arguments third(String line, String error) {
        return Arguments.of(file("lww-map m good v", line), "line 3: " + error);
    }

    static Stream<Arguments> badInput() {
        return Stream.of(
                Arguments.of("", "line 1: an export begins with"),
                Arguments.of("grapevine-state 2\nend\n", "line 1: an export begins with"),
                Arguments.of("grapevine-state 1\nlww-map m k v\n", "line 3: the input stops without"),
                Arguments.of(file("set s a") + "set s b", "line 4: nothing may follow"),
                third("node-state n k v", "the type must be"),
                third("lww-map m k", "the value is missing"),
                third("lww-map m k expires=2100-01-01T00:00:00Z", "the value is missing"),
                third("lww-map m k two words", "unexpected 'words'"),
                third("lww-map m k \"open", "the value lacks its closing quote"),
                third("lww-map m k \"\\q\"", "the value has an unknown escape"),
                third("lww-map m k base64:*", "the value is not valid Base64"),
                third("lww-map m base64:/w== v", "the key is not valid UTF-8"),
                third("lww-map m " + "k".repeat(256) + " v", "key is 256 bytes"),
                third("lww-map \"\" k v", "collection name must not be empty"),
                third("lww-map m k v expires=tomorrow", "the deadline must be like"),
                third("lww-map m k v expires=9999-01-01T00:00:00Z", "the deadline is more than"),
                third("lww-map m good again", "line 2 has the same key"),
                third("counter c 1.5", "the value of a counter must be"));
    }

    @Test
    void badInputNamesItsLineAndWritesNothing() throws IOException {
        badInput()
                .map(Arguments::get)
                .forEach(row -> assertThatThrownBy(() -> importText(0, (String) row[0], Existing.OVERWRITE))
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageStartingWith((String) row[1]));

        cluster.runFor(ofSeconds(1));
        assertThat(state(0).status().usedBytes()).isZero();
    }

    @Test
    void anImportIsRefusedWholeExactlyIfTheQuotaWouldRejectOneOfItsWrites() throws IOException {
        cluster.await(state(0).setQuota("m", 2_000));
        String[] lines =
                IntStream.range(10, 40).mapToObj(i -> "lww-map m " + i + " v").toArray(String[]::new);

        assertThatThrownBy(() -> importText(0, file(lines), Existing.OVERWRITE))
                .hasMessageContaining("line 17: map \"m\" would take");
        assertThat(state(0).status().usedBytes()).isZero();

        importText(0, file(Arrays.copyOf(lines, 15)), Existing.OVERWRITE);
        assertThatThrownBy(
                        () -> cluster.await(state(0).lwwMap("m", Codec.STRING).put("25", "v")))
                .hasMessageContaining("no room");
    }

    /** The large map has grown while it was alone. In the order of the file, the other would take the room that it needs. */
    @Test
    @Tag("slow")
    void aStateThatHasFitIsRestoredWhateverTheOrderOfItsCollections() throws IOException {
        cluster.settings(i -> Grapevine.builder("n" + i).heapBytes(64 << 20));
        cluster.awaitJoined();
        String value = "v".repeat(20_000);
        for (int i = 0; i < 580; i++)
            cluster.await(state(0).lwwMap("users", Codec.STRING).put("k" + i, value));
        for (int i = 0; i < 125; i++)
            cluster.await(state(0).lwwMap("config", Codec.STRING).put("k" + i, value));
        cluster.runFor(ofSeconds(1));
        String text = export(0);
        stopAllAndStartEmpty();

        assertThat(importText(0, text, Existing.OVERWRITE).added()).isEqualTo(705);
    }

    /** The first node's change of the counter has reached nobody when the import is repeated elsewhere. */
    @Test
    void repeatingAnImportCorrectsACounterThatTwoImportsHaveAddedTo() throws IOException {
        String text = file("counter visits 100");
        Fault partition = cluster.partition(0);
        state(0).counter("visits").add(100);
        state(1).counter("visits").add(100);
        partition.heal();
        cluster.eventually(
                "both count", ofSeconds(30), () -> state(1).counter("visits").value() == 200);

        importText(1, text, Existing.OVERWRITE);

        assertThat(state(0).counter("visits").value()).isEqualTo(100);
    }

    @Test
    @Tag("slow")
    void aStateOfSeveralPagesIsRestored() throws IOException {
        for (String name : List.of("a", "b"))
            for (int i = 0; i < 1_200; i++) state(0).lwwMap(name, Codec.STRING).put("k" + i, "v".repeat(1_000));
        cluster.runFor(ofSeconds(1));
        String text = export(0);
        stopAllAndStartEmpty();

        assertThat(importText(0, text, Existing.KEEP).added()).isEqualTo(2_400);
        assertThat(export(1).equals(text)).isTrue();
    }
}
