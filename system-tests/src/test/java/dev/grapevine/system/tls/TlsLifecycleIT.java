package dev.grapevine.system.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.system.Conditions;
import dev.grapevine.system.MemberJvm;
import dev.grapevine.transport.TransportMode;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Three members with certificates from {@code openssl} go through migration, rotation, expiry and eviction. */
@Timeout(600)
class TlsLifecycleIT {
    private static final List<String> NAMES = List.of("a", "b", "c");
    private static final String USAGES = "serverAuth,clientAuth";

    @TempDir
    Path directory;

    private final Map<String, UnaryOperator<String>> members = new TreeMap<>();
    private final List<Process> processes = new ArrayList<>();
    private TransportMode transport = TransportMode.AUTO;
    private boolean forks;

    @Test
    void inOneProcess() throws Exception {
        live();
    }

    @Tag("long")
    @ParameterizedTest
    @EnumSource
    void inThreeProcesses(TransportMode mode) throws Exception {
        transport = mode;
        forks = true;
        live();
    }

    @AfterEach
    void stop() {
        processes.forEach(Process::destroyForcibly);
        if (!forks)
            members.values().parallelStream()
                    .forEach(member -> assertThat(member.apply("close")).isEqualTo("closed"));
    }

    private void live() throws Exception {
        OpenSsl first = OpenSsl.create(directory, "first");
        OpenSsl second = OpenSsl.create(directory, "second");
        trust(first);
        Files.writeString(directory.resolve("denied"), "");
        for (String name : NAMES) first.issue(name);
        for (String stage : List.of("KEY", "ACCEPT", "PREFER", "REQUIRE"))
            for (String name : NAMES) restart(name, stage);
        awaitAnswer("a", "call b", "spiffe://test/a");

        Files.writeString(directory.resolve("a.key"), "damaged");
        awaitAnswer("a", "health", "TLS_RELOAD_FAILED", "a.key");

        trust(first, second);
        renewAll(first, Duration.ofDays(2));
        renewAll(second, Duration.ofDays(3));
        trust(second);
        renewAll(second, Duration.ofMinutes(10));
        awaitAnswer("a", "health", "CERTIFICATE_EXPIRING");
        for (String name : NAMES) assertThat(ask(name, "failures")).isEqualTo("[]");

        for (String name : NAMES) ask(name, "load");
        for (String name : NAMES) second.issue(name, Instant.now().plusSeconds(8), USAGES);
        for (String name : NAMES) awaitAnswer(name, "health", "CERTIFICATE_INVALID", "ISOLATED", "expired");
        renewAll(second, Duration.ofDays(1));

        Files.writeString(directory.resolve("denied"), "spiffe://test/c # stolen\n");
        awaitAnswer("a", "live", "[a, b]");
        awaitAnswer("b", "live", "[a, b]");
        awaitAnswer("c", "health", "denylist");
    }

    private void trust(OpenSsl... authorities) throws IOException {
        StringBuilder all = new StringBuilder();
        for (OpenSsl ca : authorities) all.append(Files.readString(ca.certificate()));
        Files.writeString(directory.resolve("trusted.pem"), all);
    }

    /** Waits until each member's handler sees each other's new certificate. */
    private void renewAll(OpenSsl ca, Duration validity) throws IOException {
        Instant notAfter = Instant.now().plus(validity);
        for (String name : NAMES) ca.issue(name, notAfter, USAGES);
        for (String caller : NAMES)
            for (String callee : NAMES)
                awaitAnswer(caller, "call " + callee, "notAfterMillis=" + notAfter.getEpochSecond());
    }

    /** As in a rollout, a member is taken out of the load before it stops. */
    private void restart(String name, String stage) throws IOException {
        UnaryOperator<String> old = members.remove(name);
        loadAll();
        if (old != null) {
            assertThat(old.apply("failures")).isEqualTo("[]");
            assertThat(old.apply("close")).isEqualTo("closed");
            awaitAgreement();
        }
        List<String> args = new ArrayList<>(List.of(directory.toString(), name, transport.name(), stage));
        for (String other : members.keySet()) args.add(ask(other, "address"));
        members.put(name, forks ? fork(args) : new TlsMember(args.toArray(String[]::new))::ask);
        awaitAgreement();
        loadAll();
        for (String caller : members.keySet()) for (String callee : members.keySet()) ask(caller, "call " + callee);
    }

    private UnaryOperator<String> fork(List<String> args) throws IOException {
        List<String> command = new ArrayList<>(MemberJvm.command(128));
        command.add(TlsMember.class.getName());
        command.addAll(args);
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        processes.add(process);
        PrintWriter commands = new PrintWriter(process.outputWriter(), true);
        Iterator<String> answers = process.inputReader().lines().iterator();
        return line -> {
            commands.println(line);
            if (line.equals("close")) commands.close();
            return answers.next();
        };
    }

    private void loadAll() {
        for (String name : members.keySet()) ask(name, "load " + String.join(" ", members.keySet()));
    }

    private void awaitAgreement() {
        for (String name : members.keySet())
            awaitAnswer(name, "live", members.keySet().toString());
    }

    private String ask(String member, String command) {
        return members.get(member).apply(command);
    }

    private void awaitAnswer(String member, String command, String... expected) {
        Conditions.within(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(ask(member, command))
                        .as("%s: %s", member, command)
                        .contains(expected));
    }
}
