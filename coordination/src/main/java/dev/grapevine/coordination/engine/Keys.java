package dev.grapevine.coordination.engine;

/** The prefixes that keep the names of locks and registers apart. A register with the key of a lock is its reservation. */
final class Keys {
    static final String LOCK = "l/";
    static final String JOB_LOCK = "j/";
    static final String JOB_RECORD = "r/";
    static final String CONTROL_LOCK = "k/";
    static final String CONTROL = "c/";
    static final String LIMITER = "t/";

    private Keys() {}

    static String nameOf(String key) {
        return key.substring(2);
    }
}
