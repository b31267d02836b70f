package dev.grapevine.cli.output;

import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A command that has the options of {@link Output}. */
public abstract class ReportingCommand implements Callable<Integer> {
    @Mixin
    protected Output output = new Output();
}
