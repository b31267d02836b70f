package dev.grapevine.cli.doctor;

import org.jspecify.annotations.Nullable;

/**
 * The result of one check. The components are the keys of the {@code --json} output, in order.
 *
 * @param peer the member that a check of a peer is about; otherwise null
 * @param status {@code ok}, {@code degraded} (members work around it), {@code failed}, {@code unknown} or {@code skipped}
 * @param cause a fixed word for scripts; null unless the status is degraded or failed
 * @param remedy what to do; null unless the status is degraded or failed
 */
record Finding(
        String check,
        @Nullable String peer,
        String status,
        @Nullable String cause,
        String detail,
        @Nullable String remedy) {
    static Finding ok(String check, String detail) {
        return new Finding(check, null, "ok", null, detail, null);
    }

    static Finding unknown(String check, String detail) {
        return new Finding(check, null, "unknown", null, detail, null);
    }

    static Finding skipped(String check, String detail) {
        return new Finding(check, null, "skipped", null, detail, null);
    }

    static Finding degraded(String check, String cause, String detail, String remedy) {
        return new Finding(check, null, "degraded", cause, detail, remedy);
    }

    static Finding failed(String check, String cause, String detail, String remedy) {
        return new Finding(check, null, "failed", cause, detail, remedy);
    }

    Finding about(String member) {
        return new Finding(check, member, status, cause, detail, remedy);
    }

    boolean hasProblem() {
        return cause != null;
    }
}
