package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.tools.ToolProvider;

/**
 * Builds what a next release might be, from the sources of this one: it adds messages, fields, a record on disk and fields there. It prints
 * {@code found NAME} when it reads an addition, and {@code lacks NAME} when it reads the form of this release.
 */
final class NextRelease {
    static final List<String> WIRE_FIELDS = List.of("ping-field", "state-field", "lock-field");
    static final List<String> MESSAGES = List.of("sync-message", "coordination-message");
    static final List<String> DISK_FIELDS = List.of("entry-field", "progress-field");
    static final String DISK_RECORD = "record";

    private static final String ADDED = """
    package dev.grapevine.wire;

    public final class Added {
        private static final java.util.Set<String> PRINTED = java.util.concurrent.ConcurrentHashMap.newKeySet();

        public static void print(String line) {
            if (PRINTED.add(line)) System.out.println(line);
        }

        public static <T> T field(String name, Fields f, T after) {
            boolean isPresent = f.hasMore(true);
            if (isPresent) f.check(f.string(name, 0, 99).equals(name));
            if (f.isReading()) print((isPresent ? "found " : "lacks ") + name);
            return after;
        }
    }
    """;

    private final Map<String, String> sources = new TreeMap<>(Map.of("wire/Added", ADDED));

    private NextRelease() {}

    /** Compiles the changed classes into a directory, which goes first on the class path. */
    static void build(Path directory) throws IOException {
        NextRelease next = new NextRelease();
        next.addWireFields();
        next.addMessages();
        next.addToDisk();
        next.compile(directory);
    }

    private void addWireFields() throws IOException {
        edit(
                "swim/MessageCodec",
                "new Message.Ping(sequence(sequence, f), f.i32(target), f.i32(digest))",
                "Added.field(\"ping-field\", f, $0)");
        edit("state/StateMessage", "new Summary(visited, versions(recent, f))", "Added.field(\"state-field\", f, $0)");
        edit(
                "coordination/engine/GroupMessage",
                "new Granted(f.varint(id), f.varint(token))",
                "Added.field(\"lock-field\", f, $0)");
    }

    /** One shares the packet of each probe, and the other the frame of each grant of a lock. */
    private void addMessages() throws IOException {
        edit("stack/SyncMessage", "final class Examples", "record New() implements SyncMessage {} $0");
        edit("stack/SyncMessage", "new Response(false, List.of(), false, List.of(), 0)", "$0, new New()");
        edit("stack/SyncMessage", "case Request(", "case New message -> message; $0");
        edit(
                "stack/NodeMachine",
                "protocols.beforeProbe(to.address(), context);",
                "{ $0 transport.send(to.address(), 47, new SyncMessage.New(), Delivery.DIRECT); }");
        edit(
                "stack/NodeMachine",
                "case ManagementMessage message ->",
                "case SyncMessage.New message -> Added.print(\"found sync-message\"); $0");

        edit(
                "coordination/engine/Frame",
                "new GroupMessage.Definition(\"\", \"\", \"\"));",
                "new GroupMessage.Definition(\"\", \"\", \"\"), new GroupMessage.New());");
        edit(
                "coordination/engine/GroupMessage",
                "record Sync()",
                "record New() implements GroupMessage { public New visitFields(Fields f) { return this; } } $0");
        edit(
                "coordination/engine/GroupMachine",
                "lockTable.onAcquire(from, acquire);",
                "{ if (!from.equals(group.self)) group.send(from, new GroupMessage.New()); $0 }");
        edit(
                "coordination/engine/GroupMachine",
                "case GroupMessage.Unknown",
                "case GroupMessage.New added -> Added.print(\"found coordination-message\"); $0");
    }

    private void addToDisk() throws IOException {
        edit("state/Entry", "visitFields(f, key, context.visitFields(f), true)", "Added.field(\"entry-field\", f, $0)");
        edit(
                "state/StorageCodec",
                "out.varint(version, 0, Origin.MAX_VERSION);",
                "$0 Added.field(\"progress-field\", out, 0);");
        edit(
                "state/StorageCodec",
                "in.varint(0L, 0, Origin.MAX_VERSION)};",
                "Added.field(\"progress-field\", in, in.varint(0L, 0, Origin.MAX_VERSION))};");
        String record = "new StorageRecord(new byte[] {'N'}, new byte[1])";
        edit("state/StatePersister", "pending.addAll(loader.deletions());", "$0 pending.add(" + record + ");");
        edit("state/StatePersister", "List.of(horizon()", "$0, " + record);
        edit("state/StateLoader", "default ->", "case 'N' -> Added.print(\"found record\"); $0");
    }

    /** In the replacement, {@code $0} stands for the text. */
    private void edit(String type, String text, String replacement) throws IOException {
        String module = type.startsWith("coordination/") ? "coordination" : "core";
        String source = sources.getOrDefault(
                type, Files.readString(Path.of("..", module, "src/main/java/dev/grapevine", type + ".java")));
        assertThat(source).as(type).containsOnlyOnce(text);
        sources.put(
                type,
                source.replace(
                        text,
                        replacement
                                .replace("Added.", "dev.grapevine.wire.Added.")
                                .replace("$0", text)));
    }

    private void compile(Path directory) throws IOException {
        List<String> arguments = new ArrayList<>(
                List.of("-proc:none", "-d", directory.toString(), "-cp", System.getProperty("java.class.path")));
        for (Map.Entry<String, String> source : sources.entrySet()) {
            Path file = directory.resolve(source.getKey() + ".java");
            Files.createDirectories(file.getParent());
            arguments.add(Files.writeString(file, source.getValue()).toString());
        }
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments.toArray(String[]::new)))
                .as("javac's exit code")
                .isZero();
    }
}
