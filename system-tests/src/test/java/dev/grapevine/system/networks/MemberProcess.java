package dev.grapevine.system.networks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A running {@link MemberMain}. Closing kills it. */
final class MemberProcess implements AutoCloseable {
    private static final String ANSWER = "answer ";

    private final String name;
    private final Process process;
    private final PrintWriter commands;
    private final BlockingQueue<String> answers = new LinkedBlockingQueue<>();
    private final StringBuffer log = new StringBuffer();

    MemberProcess(String name, List<String> command) throws IOException {
        this.name = name;
        process = new ProcessBuilder(command).redirectErrorStream(true).start();
        commands = new PrintWriter(process.outputWriter(), true);
        Thread.ofPlatform().daemon().name(name).start(this::read);
    }

    String name() {
        return name;
    }

    String log() {
        return log.toString();
    }

    /** Sends a command and returns its answer, which must come within the limit. */
    String ask(String command) throws InterruptedException {
        commands.println(command);
        String answer = answers.poll(MemberMain.LIMIT.toMillis(), TimeUnit.MILLISECONDS);
        assertThat(answer).as("the answer of %s to \"%s\"", name, command).isNotNull();
        return answer;
    }

    private void read() {
        try (var lines = process.inputReader()) {
            for (String line; (line = lines.readLine()) != null; )
                if (line.startsWith(ANSWER)) answers.add(line.substring(ANSWER.length()));
                else log.append(line + "\n");
        } catch (IOException killed) {
            // Killing the process closes the stream.
        }
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
