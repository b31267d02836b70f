package dev.grapevine.system.soak;

import dev.grapevine.Grapevine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * HTTP sessions in the starter's store. Each host has a user, who logs in, counts up in the session, and then logs out or lets it
 * expire. After each response the user writes down what it knows, and all members check that they find the same.
 */
public final class SessionLoad {
    /** Implemented by {@code spring-cloud/SoakSessions.java}, which keeps Spring off the class path of the other tests. */
    public interface Store {
        /** Returns the id of a new session, whose count is 0. */
        String logIn();

        /** Makes a request, and returns the session's count after it; empty if there is no such session. */
        OptionalLong add(String id, long amount);

        void logOut(String id);
    }

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** So that a user logs in every ten seconds or so, whatever the rate. */
    private static final int WRITES_PER_SESSION = 5 * SoakSetup.RATE;

    /**
     * What a user knows.
     *
     * @param id of its session; empty if it has none, or is logging out
     * @param sinceNanos when the request began that has returned this count
     * @param loggedOut the id of the last session that it has ended
     */
    private record Cookie(String id, long count, long sinceNanos, String loggedOut) {
        static Cookie parse(String text) {
            String[] fields = text.split(" ", -1);
            return new Cookie(fields[0], Long.parseLong(fields[1]), Long.parseLong(fields[2]), fields[3]);
        }

        String text() {
            return id + " " + count + " " + sinceNanos + " " + loggedOut;
        }

        boolean isValid() {
            return !id.isEmpty() && System.nanoTime() - sinceNanos < TIMEOUT.toNanos() / 2;
        }
    }

    private final Tasks tasks;
    private final String ownHost;
    private final Path directory;
    private final Store store;
    private final ReadWriteLock requests = new ReentrantReadWriteLock(); // shared by them

    SessionLoad(Tasks tasks, String ownHost, Path directory) throws ReflectiveOperationException {
        this.tasks = tasks;
        this.ownHost = ownHost;
        this.directory = directory;
        store = Class.forName("dev.grapevine.spring.SoakSessions")
                .asSubclass(Store.class)
                .getConstructor(Grapevine.class, Duration.class)
                .newInstance(tasks.instance.node(), TIMEOUT);
    }

    void start() {
        int members = SoakSetup.SETUP.members();
        serve(2_000 / SoakSetup.RATE, this::write);
        serve(
                1_000 / SoakSetup.RATE,
                () -> check("m" + ThreadLocalRandom.current().nextInt(1, members + 1)));
    }

    private void serve(long millis, Runnable request) {
        tasks.writeEvery(millis, () -> {
            if (!requests.readLock().tryLock()) return;
            try {
                request.run();
            } finally {
                requests.readLock().unlock();
            }
        });
    }

    /** Finishes the requests and takes no more, as a web server does before its node leaves. */
    @SuppressWarnings("LockNotBeforeTry")
    void stop() {
        requests.writeLock().lock();
    }

    /** Goes on with the session of the host's last process, so that sessions cross restarts. */
    private void write() {
        long now = System.nanoTime();
        Cookie cookie = read(ownHost).orElse(new Cookie("", 0, 0, ""));
        if (!cookie.isValid()) save(new Cookie(store.logIn(), 0, now, cookie.loggedOut()));
        else if (cookie.count() < WRITES_PER_SESSION) {
            OptionalLong count = store.add(cookie.id(), 1);
            require(count.orElse(-1) > cookie.count(), cookie + " is followed by " + count);
            save(new Cookie(count.isPresent() ? cookie.id() : "", count.orElse(0), now, cookie.loggedOut()));
        } else {
            save(new Cookie("", 0, now, cookie.loggedOut()));
            if (ThreadLocalRandom.current().nextBoolean()) return;
            store.logOut(cookie.id());
            save(new Cookie("", 0, now, cookie.id()));
        }
    }

    private void check(String host) {
        Cookie cookie = read(host).orElse(null);
        if (cookie == null) return;
        if (!cookie.loggedOut().isEmpty())
            require(store.add(cookie.loggedOut(), 0).isEmpty(), cookie.loggedOut() + " exists after its logout");
        if (!cookie.isValid()) return;
        OptionalLong count = store.add(cookie.id(), 0);
        boolean mayHaveEnded =
                !cookie.isValid() || !read(host).orElseThrow().id().equals(cookie.id());
        require(count.isPresent() ? count.getAsLong() >= cookie.count() : mayHaveEnded, cookie + " has " + count);
        if (ThreadLocalRandom.current().nextInt(100) == 0) tasks.instance.record(new Journal.SessionChecked());
    }

    private void require(boolean holds, String otherwise) {
        if (!holds) tasks.complain(Complaint.Kind.STALE_SESSION, otherwise);
    }

    private void save(Cookie cookie) {
        try {
            Path next = Files.writeString(directory.resolve(ownHost + ".next-cookie"), cookie.text());
            Files.move(next, directory.resolve(ownHost + ".cookie"), StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Optional<Cookie> read(String host) {
        try {
            return Optional.of(Cookie.parse(Files.readString(directory.resolve(host + ".cookie"))));
        } catch (NoSuchFileException notStarted) {
            return Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
