package dev.grapevine.mutation;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.pitest.bytecode.analysis.ClassTree;
import org.pitest.classinfo.ClassByteArraySource;
import org.pitest.classinfo.ClassName;
import org.pitest.classpath.ClassloaderByteArraySource;
import org.pitest.classpath.CodeSource;
import org.pitest.coverage.NoCoverage;
import org.pitest.mutationtest.build.MutationInterceptor;
import org.pitest.mutationtest.config.PluginServices;
import org.pitest.mutationtest.config.ReportOptions;
import org.pitest.mutationtest.config.SettingsFactory;
import org.pitest.mutationtest.engine.Mutater;
import org.pitest.mutationtest.engine.MutationDetails;
import org.pitest.mutationtest.engine.gregor.GregorMutater;
import org.pitest.mutationtest.engine.gregor.config.Mutator;
import org.pitest.mutationtest.incremental.NullHistory;

/** Draws the sample and instruments a copy of the classes in place. Arguments: the work directory, then the areas. */
final class Sampler {
    private static final int SAMPLE_SIZE = Integer.getInteger("sample", 150);
    private static final Map<String, String> AREAS = Map.of(
            "membership", "dev\\.grapevine\\.(swim|membership)\\..*",
            "state", "dev\\.grapevine\\.state\\..*",
            "ring", "dev\\.grapevine\\.ring\\..*",
            "transport", "dev\\.grapevine\\.transport\\..*");

    private final ClassByteArraySource source = ClassloaderByteArraySource.fromContext();
    private final Mutater mutater = new GregorMutater(source, method -> true, Mutator.newDefaults());
    private final CodeSource code;
    private final MutationInterceptor filters;

    private Sampler(Path classes) {
        var options = new ReportOptions();
        options.setCodePaths(List.of(classes.toString()));
        options.setTargetClasses(List.of("dev.grapevine.*"));
        var settings = new SettingsFactory(options, PluginServices.makeForContextLoader());
        code = settings.createCodeSource(options.getMutationClassPaths());
        filters = settings.getInterceptor()
                .createInterceptor(options, new NoCoverage(), source, mutant -> List.of(), code, new NullHistory());
        filters.initialise(code);
    }

    public static void main(String[] args) throws IOException {
        Path work = Path.of(args[0]);
        var sampler = new Sampler(work.resolve("core"));
        var schemata = new Schemata(sampler.source);
        List<String> rows = new ArrayList<>();
        for (String area : List.of(args).subList(1, args.length)) {
            Map<String, MutationDetails> all = sampler.mutantsByHash(AREAS.get(area));
            Set<String> instructions = new HashSet<>();
            all.forEach((hash, mutant) -> {
                // Of two mutants of one instruction only one could be on at a time.
                if (instructions.size() < SAMPLE_SIZE
                        && instructions.add(mutant.getId().getLocation() + "@" + mutant.getFirstIndex())) {
                    schemata.add(
                            rows.size(),
                            mutant,
                            sampler.mutater.getMutation(mutant.getId()).getBytes());
                    String file = mutant.getClassName().getPackage().asInternalName() + "/" + mutant.getFilename();
                    String change = mutant.getDescription()
                            .replaceAll(" for dev/.*", "")
                            .replaceAll("(\\w+/)+", "");
                    rows.add(new Mutant(hash.substring(0, 7), area, all.size(), file, mutant.getLineNumber(), change)
                            .toRow());
                }
            });
        }
        schemata.writeTo(work.resolve("core"));
        for (String directory : List.of("core", "other")) {
            Schemata.makeLoopsAbortable(work.resolve(directory));
        }
        Files.write(work.resolve("mutants.tsv"), rows);
    }

    /** Returns the mutants in the order of a hash, so that any prefix is a uniform and reproducible sample. */
    private Map<String, MutationDetails> mutantsByHash(String classPattern) {
        Map<String, MutationDetails> mutants = new TreeMap<>();
        Map<String, Integer> ordinals = new HashMap<>();
        for (ClassName name : new TreeSet<>(code.getCodeUnderTestNames())) {
            if (!name.asJavaName().matches(classPattern)) {
                continue;
            }
            filters.begin(ClassTree.fromBytes(source.getBytes(name.asJavaName()).orElseThrow()));
            for (MutationDetails mutant : filters.intercept(mutater.findMutations(name), mutater)) {
                String kind = name + " " + mutant.getMethod()
                        + mutant.getId().getLocation().getMethodDesc() + mutant.getMutator();
                String key = kind + ordinals.merge(kind, 1, Integer::sum);
                mutants.put(Hashing.sha256().hashString(key, UTF_8).toString(), mutant);
            }
            filters.end();
        }
        return mutants;
    }
}
