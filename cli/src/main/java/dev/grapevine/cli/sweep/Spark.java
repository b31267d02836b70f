package dev.grapevine.cli.sweep;

import java.io.File;
import java.io.Serializable;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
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
 * A cluster of Apache Spark. Each run is a task of its own, and Spark repeats those that a lost worker had. Workers need
 * Java 21 or newer; they get this program's jars from here.
 */
public final class Spark implements Engine {
    private static final int LOOK_MILLIS = 200;

    private final JavaSparkContext context;

    private interface Task extends Function2<TaskContext, Iterator<Run>, Run.Result>, Serializable {}

    /**
     * Connects to a cluster.
     *
     * @param master as Spark writes it: {@code spark://host:7077}, {@code local[2]}, {@code k8s://...}
     */
    public Spark(String master) {
        SparkConf conf = new SparkConf()
                .setMaster(master)
                .setAppName("grapevine sweep")
                .set("spark.ui.enabled", "false")
                .set("spark.ui.showConsoleProgress", "false");
        // Spark opens ports and believes whoever reaches them. In one process, nobody else needs them.
        if (master.matches("local(\\[.*)?")) conf.setIfMissing("spark.driver.host", "127.0.0.1");
        String own = new File(String.valueOf(System.getenv("SPARK_HOME")), "jars").getPath();
        if (!conf.contains("spark.jars"))
            conf.setJars(Arrays.stream(System.getProperty("java.class.path").split(File.pathSeparator))
                    .filter(jar -> jar.endsWith(".jar") && !jar.startsWith(own))
                    .toArray(String[]::new));
        context = new JavaSparkContext(conf);
    }

    @Override
    public int width() {
        return context.defaultParallelism();
    }

    @Override
    public void run(List<Run> runs, BooleanSupplier stop, Taker taker) {
        if (runs.isEmpty()) return;
        SparkContext spark = context.sc();
        AtomicBoolean ended = new AtomicBoolean();
        Thread.ofPlatform().daemon().name("stop").start(() -> {
            while (!ended.get() && !stop.getAsBoolean()) sleep();
            if (!ended.get()) spark.cancelAllJobs();
        });
        Task task = (place, run) -> run.next().call(place::isInterrupted);
        try {
            spark.runJob(
                    context.parallelize(runs, runs.size()).rdd(),
                    task,
                    (index, result) -> {
                        taker.take((Integer) index, result);
                        return BoxedUnit.UNIT;
                    },
                    ClassTag.apply(Run.Result.class));
        } catch (RuntimeException cancelled) {
            if (!stop.getAsBoolean()) throw cancelled;
        } finally {
            ended.set(true);
        }
    }

    private static void sleep() {
        try {
            Thread.sleep(LOOK_MILLIS);
        } catch (InterruptedException leaving) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() {
        context.close();
    }
}
