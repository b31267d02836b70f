package dev.grapevine.testkit;

/** An injected fault that lasts until it is healed. */
public final class Fault {
    private final Runnable heal;
    private boolean healed;

    Fault(Runnable heal) {
        this.heal = heal;
    }

    /** Returns a fault that shrinking has skipped. */
    static Fault skipped() {
        return new Fault(() -> {});
    }

    /** Ends the fault. Idempotent. */
    public void heal() {
        if (healed) return;
        healed = true;
        heal.run();
    }
}
