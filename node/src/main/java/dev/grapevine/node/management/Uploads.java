package dev.grapevine.node.management;

import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.UploadReport;
import dev.grapevine.runtime.Driver;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Holds what tools have sent in several requests, for a limited time and in bounded memory. Thread-safe. */
final class Uploads {
    private static final int MAX_UPLOADS = 16;
    private static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final class Upload {
        final List<byte[]> chunks = new ArrayList<>();
        long bytes;
        long usedNanos;
    }

    private final Driver driver;
    private final long limitBytes;
    private final LinkedHashMap<Long, Upload> uploads = new LinkedHashMap<>(); // the least recently used first

    Uploads(Driver driver, long limitBytes) {
        this.driver = driver;
        this.limitBytes = limitBytes;
    }

    synchronized UploadReport add(ManagementRequest.Upload request) {
        byte[] chunk = Base64.getDecoder().decode(request.base64());
        if (request.offset() == 0) {
            uploads.put(request.id(), new Upload());
            expireLater(request.id());
        }
        Upload upload = use(request.id());
        if (request.offset() != upload.bytes) throw ManagementException.refused("a part of the upload is missing");
        upload.chunks.add(chunk);
        upload.bytes += chunk.length;
        if (upload.bytes > limitBytes) {
            remove(request.id());
            throw ManagementException.invalid("the input has more than the " + limitBytes + " bytes that fit");
        }
        // Dry runs leave theirs behind, so the oldest makes room.
        while (uploads.size() > MAX_UPLOADS
                || uploads.values().stream().mapToLong(each -> each.bytes).sum() > limitBytes) uploads.pollFirstEntry();
        return new UploadReport(upload.bytes);
    }

    synchronized InputStream open(long id) {
        return new SequenceInputStream(Collections.enumeration(
                use(id).chunks.stream().map(ByteArrayInputStream::new).toList()));
    }

    synchronized void remove(long id) {
        uploads.remove(id);
    }

    private Upload use(long id) {
        Upload upload = uploads.get(id);
        if (upload == null)
            throw ManagementException.refused(
                    "the member does not hold the input any more: try again, with an address that leads to one member");
        upload.usedNanos = driver.nowNanos();
        uploads.putLast(id, upload);
        return upload;
    }

    private void expireLater(long id) {
        driver.delay(IDLE_NANOS).thenRun(() -> expire(id));
    }

    private synchronized void expire(long id) {
        Upload upload = uploads.get(id);
        if (upload == null) return;
        if (driver.nowNanos() - upload.usedNanos >= IDLE_NANOS) remove(id);
        else expireLater(id);
    }
}
