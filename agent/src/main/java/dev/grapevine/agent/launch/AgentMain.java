package dev.grapevine.agent.launch;

import dev.grapevine.agent.Main;
import dev.grapevine.agent.discovery.AgentProcess;
import java.util.List;

/**
 * Where the launcher starts {@code grapevine agent}. The classes of picocli would stay in memory for as long as the agent
 * runs, so a plain command line does without them. {@link Main} reads all others, and explains every fault.
 */
public final class AgentMain {
    private AgentMain() {}

    /** @param args the command line, whose first word is {@code agent} */
    public static void main(String[] args) throws InterruptedException {
        if (!AgentProcess.runPlainly(List.of(args).subList(1, args.length))) Main.main(args);
    }
}
