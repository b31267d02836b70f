package dev.grapevine.agent.health;

import dev.grapevine.NodeHealth;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Reports that the {@link Journal} has lost changes. Nothing shows which, so it lasts until the operator deletes the damaged copy. */
final class DamagedJournalCheck implements NodeHealth.Check {
    private final Path copy;
    private volatile boolean exists;

    DamagedJournalCheck(Path directory) {
        copy = directory.resolve(Journal.DAMAGED).toAbsolutePath();
        exists = Files.exists(copy);
    }

    @Override
    public void onSecond() {
        if (exists) exists = Files.exists(copy);
    }

    @Override
    public List<NodeHealth.Reason> reasons() {
        if (!exists) return List.of();
        return List.of(new NodeHealth.Reason(
                NodeHealth.Kind.SERVICE_NOT_REGISTERED,
                List.of(),
                "the saved registrations were corrupt, so services and checks may be missing or outdated: register them again, then delete "
                        + copy));
    }
}
