package dev.grapevine.coordination.engine;

/**
 * What members say of themselves when they answer a read.
 *
 * @param fitness the highest {@link JobFitness} for the job whose record is read; 0 if none of them would run it
 */
record Survey(Clocks clocks, long fitness) {
    static final Survey NONE = new Survey(Clocks.NONE, 0);

    Survey plus(Survey other) {
        return new Survey(clocks.plus(other.clocks), Math.max(fitness, other.fitness));
    }
}
