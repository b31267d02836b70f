package dev.grapevine.bench.flow;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.Arrays;

/** The process of one member. It reads a {@link Request} per line, and responds to each with a line of numbers. */
public final class MemberProcess {
    /** Starts a response, so that it differs from what the JVM itself prints. */
    static final String RESPONSE = "=";

    private final Peer peer;
    private final TopicWorkload topic;
    private final StateWorkload state;

    private MemberProcess(Peer peer, int index, Path work) throws IOException {
        this.peer = peer;
        topic = new TopicWorkload(peer, index, work);
        state = new StateWorkload(peer, index);
    }

    /** Arguments: the library, this member's index, the number of members, and the cluster's directory. */
    public static void main(String[] args) {
        PrintStream responses = System.out;
        System.setOut(System.err);
        try {
            int index = Integer.parseInt(args[1]);
            Path work = Path.of(args[3]);
            Peer peer = Library.valueOf(args[0]).start(index, Integer.parseInt(args[2]), work);
            new MemberProcess(peer, index, work).serve(responses);
        } catch (Throwable failure) {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0); // some libraries leave non-daemon threads
    }

    private void serve(PrintStream responses) throws Exception {
        responses.println(RESPONSE); // it has joined
        BufferedReader requests = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        for (String line; (line = requests.readLine()) != null; ) {
            StringBuilder response = new StringBuilder(RESPONSE);
            for (long number : handle(Request.valueOf(line.split(" ")[0]), numbersOf(line)))
                response.append(' ').append(number);
            responses.println(response);
        }
    }

    /** Returns the numbers after the first word of a request or response. */
    static long[] numbersOf(String line) {
        return Arrays.stream(line.split(" ")).skip(1).mapToLong(Long::parseLong).toArray();
    }

    private long[] handle(Request request, long[] arguments) throws Exception {
        long[] response = {};
        switch (request) {
            case AWAIT_MEMBERS -> {
                while (peer.members() != arguments[0] && peer.members() != Peer.NO_MEMBER_LIST) Thread.sleep(20);
            }
            case LEAVE -> peer.leave();
            case SUSPICIONS -> response = new long[] {peer.suspicions()};
            case USAGE -> response = Usage.ofThisProcess();
            case HEAP -> {
                System.gc();
                response = new long[] {
                    ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed()
                };
            }
            case SUBSCRIBE -> peer.subscribe(topic::arrived);
            case FLOOD -> response = topic.flood((int) arguments[0], (int) arguments[1], arguments[2]);
            case PACE -> response = topic.pace((int) arguments[0], (int) arguments[1], arguments[2]);
            case RECEIVED -> response = topic.received();
            case TAKE_LATENCIES -> response = topic.takeLatencies();
            case OPEN_MAP -> peer.openMap();
            case WRITE -> response = new long[] {state.write(arguments[0], arguments[1])};
            case READ -> response = state.read(arguments[0], arguments[1]);
            case ENTRIES -> response = new long[] {peer.entries()};
        }
        return response;
    }
}
