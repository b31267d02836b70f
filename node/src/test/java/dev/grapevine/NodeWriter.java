package dev.grapevine;

import dev.grapevine.membership.Profile;
import dev.grapevine.store.ChildProcess;
import java.nio.file.Path;
import java.util.StringJoiner;

/**
 * The child process of {@link NodeKillIT}: a node that writes until it is killed. It prints what it restored, and
 * then its progress after each flush. Step {@code n} sets the node state key {@code step} and the map key {@code n %
 * KEYS} to {@code n}, and increments a counter.
 */
public final class NodeWriter {
    static final int KEYS = 7;
    static final int STEPS_PER_FLUSH = 5;

    private NodeWriter() {}

    /** Arguments: the directory. */
    public static void main(String[] arguments) throws Exception {
        Grapevine node = Grapevine.builder("victim")
                .profile(Profile.LOCAL)
                .dataDirectory(Path.of(arguments[0]))
                .start();
        LwwMap<String> shared = node.state().lwwMap("shared", Codec.STRING);
        int step = number(
                node.state().nodeState(Codec.STRING).get("victim", "step").orElse("0"));
        StringJoiner found = new StringJoiner(" ");
        found.add(Long.toString(node.members().getFirst().generation()));
        found.add(Integer.toString(step))
                .add(Long.toString(node.state().counter("steps").value()));
        for (int key = 0; key < KEYS; key++) {
            int last = number(shared.get("k" + key).orElse("0"));
            found.add(Integer.toString(last));
            step = Math.max(step, last);
        }
        ChildProcess.report(found.toString());
        step = Math.max(0, step - 1); // the last step may be incomplete, so it is repeated
        while (true) {
            for (int i = 0; i < STEPS_PER_FLUSH; i++) {
                String text = Integer.toString(++step);
                node.state().nodeState(Codec.STRING).put("step", text).get();
                shared.put("k" + step % KEYS, text).get();
                node.state().counter("steps").add(1).get();
            }
            node.state().flush().get();
            ChildProcess.report(step + " " + node.state().counter("steps").value());
        }
    }

    private static int number(String text) {
        return Integer.parseInt(text);
    }
}
