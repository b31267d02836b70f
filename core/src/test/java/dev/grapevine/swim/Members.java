package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.random.RandomGeneratorFactory;

/** Members for tests: {@code n7} has the address 10.0.0.7:7000 and generation 1000. */
public final class Members {
    /** A placeholder for tests that fill a member table directly. */
    static final Provenance NO_PROVENANCE = new Provenance(0, null, 0);

    private Members() {}

    public static Address address(int id) {
        return Address.ipv4(0x0A00_0000 + id, 7000);
    }

    public static Member member(int id) {
        return member(id, 1000, 0, Status.ALIVE);
    }

    public static Member member(int id, long generation, long incarnation, Status status) {
        return new Member("n" + id, generation, incarnation, status, address(id), Tags.NONE, 1, 1);
    }

    public static SplittableGenerator random(long seed) {
        return (SplittableGenerator)
                RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    }
}
