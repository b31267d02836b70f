package dev.grapevine.bench.harness;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.bench.library.Library;
import dev.grapevine.bench.library.Peer;
import dev.grapevine.bench.library.Placement;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.json.JsonMapper;

/** The inside of a {@link ChildJvm}. It reads a request per line, and keeps what one request leaves for the next. */
public final class Worker {
    static final JsonMapper JSON = new JsonMapper();

    // These start a response, so that it differs from what the JVM itself prints.
    static final String ANSWER = "= ";
    static final String FAILURE = "! ";

    private final Map<Object, Object> kept = new HashMap<>();
    private @Nullable Peer peer;
    private @Nullable Placement placement;

    /** Makes the process a member of a cluster. */
    public record Start(Library library, Placement placement) implements Request.Action {
        @Override
        public void perform(Worker worker) throws ReflectiveOperationException {
            worker.peer = library.start(placement);
            worker.placement = placement;
        }
    }

    private Worker() {}

    /** Answers requests until one fails or the parent has gone. */
    public static void main(String[] arguments) {
        PrintStream out = System.out;
        System.setOut(System.err);
        Worker worker = new Worker();
        try (var in = new BufferedReader(new InputStreamReader(System.in, UTF_8))) {
            for (String line; (line = in.readLine()) != null; ) {
                String[] typeAndFields = line.split(" ", 2);
                Request<?> request = (Request<?>) JSON.readValue(typeAndFields[1], Class.forName(typeAndFields[0]));
                out.println(ANSWER + JSON.writeValueAsString(request.run(worker)));
            }
        } catch (Throwable failure) {
            failure.printStackTrace();
            Throwable cause = failure;
            while (cause.getCause() != null) cause = cause.getCause();
            out.println(FAILURE + cause.toString().replace('\n', ' '));
        }
        ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
        Runtime.getRuntime().halt(0); // some libraries leave non-daemon threads
    }

    public Peer peer() {
        return Objects.requireNonNull(peer, "this process is no member");
    }

    public Placement placement() {
        return Objects.requireNonNull(placement, "this process is no member");
    }

    /** Returns what is kept under this key. The first call makes it. */
    @SuppressWarnings("unchecked") // a key is used with one factory
    public <T> T once(Object key, Callable<T> factory) throws Exception {
        if (!kept.containsKey(key)) kept.put(key, factory.call());
        return (T) Objects.requireNonNull(kept.get(key));
    }
}
