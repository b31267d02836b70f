package dev.grapevine.sim;

/** A packet loss model. It applies to TCP as well, where retransmission turns loss into delay. */
public sealed interface Loss {
    /** No loss. */
    Loss NONE = new Independent(0);

    /** Each datagram is lost with the same probability, independent of the others. */
    record Independent(double probability) implements Loss {
        public Independent {
            checkProbability("loss", probability);
        }
    }

    /**
     * Bursty loss in the Gilbert-Elliott model (Gilbert 1960, Elliott 1963): each directed pair of hosts is in a good
     * or a bad state, and each datagram may trigger a transition. The mean burst length is {@code 1 / toGood}
     * datagrams, and the fraction of time in the bad state is {@code toBad / (toBad + toGood)}.
     *
     * @param toBad probability per datagram of entering the bad state, {@code 0..1}
     * @param toGood probability per datagram of entering the good state, {@code 0..1}
     * @param lossGood loss rate in the good state, {@code 0..1}
     * @param lossBad loss rate in the bad state, {@code 0..1}
     */
    record Bursty(double toBad, double toGood, double lossGood, double lossBad) implements Loss {
        public Bursty {
            checkProbability("to-bad", toBad);
            checkProbability("to-good", toGood);
            checkProbability("loss-good", lossGood);
            checkProbability("loss-bad", lossBad);
        }
    }

    private static void checkProbability(String name, double value) {
        if (!(value >= 0 && value <= 1)) throw new IllegalArgumentException(name + " must be in 0..1: " + value);
    }
}
