package dev.grapevine.agent;

import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.agent.http.ReloadingKeyStore;
import dev.grapevine.runtime.CertificateExpiry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reports that the HTTPS certificate being served is about to expire, or that its files cannot replace it. */
final class HttpsCertificateCheck implements NodeHealth.Check {
    private static final int TIMEOUT_SECONDS = 5; // as for the files of the members' TLS

    private final ReloadingKeyStore store;
    private long reloads; // these two are used by one thread at a time
    private int secondsWithoutReload;
    private volatile List<Reason> reasons = List.of();

    HttpsCertificateCheck(ReloadingKeyStore store) {
        this.store = store;
    }

    @Override
    public List<Reason> reasons() {
        return reasons;
    }

    @Override
    public void onSecond() {
        long before = reloads;
        reloads = store.reloads();
        secondsWithoutReload = reloads == before ? secondsWithoutReload + 1 : 0;
        Optional<String> failure = secondsWithoutReload > TIMEOUT_SECONDS
                ? Optional.of("its file system has not responded for over " + TIMEOUT_SECONDS + " s")
                : store.failure();
        List<Reason> found = new ArrayList<>();
        CertificateExpiry.warning(store.chain(), Instant.now())
                .ifPresent(warning -> found.add(reason(Kind.CERTIFICATE_EXPIRING, warning)));
        failure.ifPresent(why -> found.add(reason(Kind.TLS_RELOAD_FAILED, "cannot be reloaded: " + why)));
        reasons = List.copyOf(found);
    }

    private static Reason reason(Kind kind, String predicate) {
        return new Reason(kind, List.of(), "http.certificate " + predicate);
    }
}
