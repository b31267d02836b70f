package dev.grapevine.cli.sweep;

import dev.grapevine.cli.output.Logging;
import java.io.File;
import java.io.Serializable;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaSparkContext;
import scala.Function2;
import scala.collection.Iterator;
import scala.reflect.ClassTag;
import scala.runtime.BoxedUnit;

/**
 * Runs simulations on Apache Spark, one task per run; Spark retries the tasks of a lost worker. Workers need Java 21 or
 * newer, and receive Grapevine's jars from the driver.
 */
public final class SparkEngine implements Engine {
    private static final long CANCEL_POLL_NANOS = 200_000_000;

    private final JavaSparkContext context;

    private interface Task extends Function2<TaskContext, Iterator<Run>, Run.Result>, Serializable {}

    /**
     * Connects to a cluster.
     *
     * @param master a Spark master URL: {@code spark://host:7077}, {@code local[2]}, {@code k8s://...}
     */
    public SparkEngine(String master) {
        restoreLogging();
        SparkConf conf = new SparkConf()
                .setMaster(master)
                .setAppName("grapevine sweep")
                .set("spark.ui.enabled", "false")
                .set("spark.ui.showConsoleProgress", "false");
        // Spark's ports are unauthenticated, so bind them to loopback in local mode.
        if (master.matches("local(\\[.*)?")) conf.setIfMissing("spark.driver.host", "127.0.0.1");
        String sparkJars = new File(String.valueOf(System.getenv("SPARK_HOME")), "jars").getPath();
        if (!conf.contains("spark.jars"))
            conf.setJars(Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                    .filter(jar -> jar.endsWith(".jar") && !jar.startsWith(sparkJars))
                    .toArray(String[]::new));
        context = new JavaSparkContext(conf);
    }

    /**
     * When Spark's logging is first used, it redirects {@code java.util.logging} to SLF4J. Here SLF4J leads back, so the
     * first message would overflow the stack.
     */
    private static void restoreLogging() {
        try {
            Class.forName("org.apache.spark.internal.Logging$");
        } catch (ClassNotFoundException e) {
            throw new NoClassDefFoundError(e.getMessage());
        }
        Logging.forCommand();
    }

    @Override
    public void run(List<Run> runs, BooleanSupplier cancelled, ResultListener listener) {
        if (runs.isEmpty()) return;
        SparkContext spark = context.sc();
        AtomicBoolean finished = new AtomicBoolean();
        Thread.ofPlatform().daemon().name("spark-cancel").start(() -> {
            while (!finished.get() && !cancelled.getAsBoolean()) LockSupport.parkNanos(CANCEL_POLL_NANOS);
            if (!finished.get()) spark.cancelAllJobs();
        });
        Task task = (taskContext, partition) -> partition.next().call(taskContext::isInterrupted);
        try {
            spark.runJob(
                    context.parallelize(runs, runs.size()).rdd(),
                    task,
                    (index, result) -> {
                        listener.onResult((Integer) index, result);
                        return BoxedUnit.UNIT;
                    },
                    ClassTag.apply(Run.Result.class));
        } catch (RuntimeException e) {
            if (!cancelled.getAsBoolean()) throw e;
        } finally {
            finished.set(true);
        }
    }

    @Override
    public void close() {
        context.close();
    }
}
