package dev.grapevine.mutation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;
import org.objectweb.asm.tree.AbstractInsnNode;
import org.objectweb.asm.tree.ClassNode;
import org.objectweb.asm.tree.InsnList;
import org.objectweb.asm.tree.JumpInsnNode;
import org.objectweb.asm.tree.LabelNode;
import org.objectweb.asm.tree.LdcInsnNode;
import org.objectweb.asm.tree.MethodInsnNode;
import org.objectweb.asm.tree.MethodNode;
import org.pitest.bytecode.analysis.ClassTree;
import org.pitest.classinfo.ClassByteArraySource;
import org.pitest.mutationtest.engine.MutationDetails;

/** Merges PIT's mutated classes into one: {@code Switches.isOn(n) ? mutated : original} at each mutated instruction. */
final class Schemata {
    private static final String SWITCHES = Type.getInternalName(Switches.class);

    private final ClassByteArraySource source;
    private final Map<String, ClassTree> classes = new HashMap<>();
    /** Put off until all mutants are added, because an edit shifts the indexes by which PIT names instructions. */
    private final List<Runnable> edits = new ArrayList<>();

    Schemata(ClassByteArraySource source) {
        this.source = source;
    }

    void add(int number, MutationDetails mutant, byte[] mutatedClass) {
        ClassTree tree = classes.computeIfAbsent(
                mutant.getClassName().asJavaName(),
                name -> ClassTree.fromBytes(source.getBytes(name).orElseThrow()));
        InsnList code = code(tree, mutant);
        AbstractInsnNode original = code.get(mutant.getInstructionIndex());
        List<AbstractInsnNode> before = instructions(code);
        List<AbstractInsnNode> after = instructions(code(ClassTree.fromBytes(mutatedClass), mutant));
        int start = before.indexOf(original);
        int end = start + 1 + after.size() - before.size();
        if (!opcodes(before.subList(0, start)).equals(opcodes(after.subList(0, start)))
                || !opcodes(before.subList(start + 1, before.size()))
                        .equals(opcodes(after.subList(end, after.size())))) {
            throw new IllegalStateException("changes more than one instruction: " + mutant);
        }
        var off = new LabelNode();
        var done = new LabelNode();
        var branch = new InsnList();
        branch.add(new LdcInsnNode(number));
        branch.add(new MethodInsnNode(Opcodes.INVOKESTATIC, SWITCHES, "isOn", "(I)Z"));
        branch.add(new JumpInsnNode(Opcodes.IFEQ, off));
        for (AbstractInsnNode mutated : after.subList(start, end)) {
            branch.add(
                    mutated instanceof JumpInsnNode
                            ? new JumpInsnNode(mutated.getOpcode(), ((JumpInsnNode) original).label)
                            : mutated.clone(Map.of()));
        }
        branch.add(new JumpInsnNode(Opcodes.GOTO, done));
        branch.add(off);
        edits.add(() -> {
            code.insertBefore(original, branch);
            code.insert(original, done);
        });
    }

    void writeTo(Path directory) throws IOException {
        edits.forEach(Runnable::run);
        Map<Path, byte[]> files = new HashMap<>();
        for (ClassTree tree : classes.values()) {
            var writer = new ClassWriter(ClassWriter.COMPUTE_FRAMES); // loads the unchanged classes
            tree.rawNode().accept(writer);
            files.put(directory.resolve(tree.rawNode().name + ".class"), writer.toByteArray());
        }
        for (var file : files.entrySet()) {
            Files.write(file.getKey(), file.getValue());
        }
    }

    /** Inserts {@link Switches#checkAborted} before every backward jump. */
    static void makeLoopsAbortable(Path directory) throws IOException {
        for (Path file : classFiles(directory)) {
            if (file.endsWith("VirtualTime.class")) {
                continue; // must live to wake the test's thread, and obeys interrupts
            }
            var node = new ClassNode();
            new ClassReader(Files.readAllBytes(file)).accept(node, 0);
            for (MethodNode method : node.methods) {
                Set<LabelNode> passed = new HashSet<>();
                for (AbstractInsnNode instruction : method.instructions.toArray()) {
                    if (instruction instanceof LabelNode label) {
                        passed.add(label);
                    } else if (instruction instanceof JumpInsnNode jump && passed.contains(jump.label)) {
                        method.instructions.insertBefore(
                                jump, new MethodInsnNode(Opcodes.INVOKESTATIC, SWITCHES, "checkAborted", "()V"));
                    }
                }
            }
            var writer = new ClassWriter(0);
            node.accept(writer);
            Files.write(file, writer.toByteArray());
        }
    }

    /** Returns the classes under test and their tests. */
    static List<Path> classFiles(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory.resolve("dev"))) {
            return files.filter(file -> file.toString().endsWith(".class"))
                    .filter(file -> !file.getParent().endsWith("mutation"))
                    .sorted()
                    .toList();
        }
    }

    private static InsnList code(ClassTree tree, MutationDetails mutant) {
        return tree.method(mutant.getId().getLocation()).orElseThrow().rawNode().instructions;
    }

    private static List<AbstractInsnNode> instructions(InsnList code) {
        return Arrays.stream(code.toArray())
                .filter(node -> node.getOpcode() >= 0)
                .toList();
    }

    private static List<Integer> opcodes(List<AbstractInsnNode> instructions) {
        return instructions.stream().map(AbstractInsnNode::getOpcode).toList();
    }
}
