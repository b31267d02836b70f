package dev.grapevine.bench.harness;

/**
 * Work for a measured JVM. A request is a record, which travels there as JSON, and its result travels back.
 *
 * @param <R> the type of the result
 */
public interface Request<R> {
    R run(Worker worker) throws Exception;

    /** A request without a result. */
    interface Action extends Request<Boolean> {
        void perform(Worker worker) throws Exception;

        @Override
        default Boolean run(Worker worker) throws Exception {
            perform(worker);
            return true;
        }
    }
}
