package dev.grapevine.sim.epidemic;

/**
 * The result of one run.
 *
 * @param rounds          rounds or periods until the last delivery
 * @param informed        informed nodes, first at the start and then after each round or whole period
 * @param payloads        payloads sent if every informed party of a contact sends without asking
 * @param checkedPayloads payloads sent if digests are compared first: only to nodes that were uninformed when the round
 *     began (with the other clocks: when called)
 * @param contacts        calls made by live nodes
 * @param meanReception   mean round or hop of delivery over the nodes reached, the source counting as zero
 * @param residue         live nodes never reached
 */
record RunResult(
        double rounds,
        long[] informed,
        long payloads,
        long checkedPayloads,
        long contacts,
        double meanReception,
        long residue) {
    long hash() {
        long hash = RandomStream.mix(Double.doubleToLongBits(rounds));
        for (long count : informed) hash = RandomStream.mix(hash ^ count) + 0x9e3779b97f4a7c15L;
        hash = RandomStream.mix(hash ^ payloads) + checkedPayloads;
        return RandomStream.mix(hash ^ residue);
    }
}
