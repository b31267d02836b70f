package dev.grapevine.management;

/** Sends requests to one member, which asks the others where it must. Thread-safe. */
public interface Management {
    /**
     * Blocks for the response: some seconds if a member is silent.
     *
     * @throws ManagementException if the member rejects the request
     * @throws java.io.UncheckedIOException if it cannot be reached
     */
    <R extends Record> R ask(ManagementRequest<R> request);
}
