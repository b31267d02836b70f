package dev.grapevine.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;

/** The child process of {@link LogKillIT}: writes until it is killed, and prints its progress after each flush. */
public final class LogWriter {
    private LogWriter() {}

    /** Returns the value written at a step: the step number followed by pseudo-random bytes. */
    static byte[] value(int step) {
        SplittableRandom random = new SplittableRandom(step);
        byte[] rest = new byte[random.nextInt(random.nextInt(10) == 0 ? 50_000 : 200)];
        random.nextBytes(rest);
        return ByteBuffer.allocate(4 + rest.length).putInt(step).put(rest).array();
    }

    static byte[] key(int step) {
        return ByteBuffer.allocate(4).putInt(step % 50).array();
    }

    /** Arguments: the directory and the first step. */
    public static void main(String[] arguments) throws IOException, InterruptedException, ExecutionException {
        int step = Integer.parseInt(arguments[1]);
        StoredMap map = new StoredMap(new DirectoryDisk(Path.of(arguments[0])), 100_000);
        while (true) {
            for (int i = 0; i < 10; i++, step++) map.put(key(step), value(step));
            map.flush().get();
            ChildProcess.report(Integer.toString(step)); // all earlier steps are durable
        }
    }
}
