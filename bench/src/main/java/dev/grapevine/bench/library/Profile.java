package dev.grapevine.bench.library;

/** An immutable value of an application, about 120 bytes as JSON. */
public record Profile(int id, String name, String email, String city, long createdMillis, boolean active) {
    public static Profile of(int id) {
        return new Profile(
                id, "User " + id, "user" + id + "@example.com", "City " + id % 100, 1_700_000_000_000L + id, true);
    }
}
