package dev.grapevine.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cli.CommandTree;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.commonmark.node.FencedCodeBlock;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/** Parses every {@code grapevine} command line in a code block with the program's own parser, without running it. */
class CommandLinesTest {
    /** The arguments end at a comment, a shell operator, or the two spaces that precede an explanation. */
    private static final Pattern COMMAND = Pattern.compile(
            "\\s*(?:\\$ )?(?:[A-Z_]+=\\S+ )*(?:\\S*/)?grapevine ((?:--)?[a-z].*?)(?:  .*| [#&|>].*|;.*)?");

    private static final Pattern WORD = Pattern.compile("'([^']*)'|\"([^\"]*)\"|(\\S+)");

    @Test
    void everyCommandLineParses() {
        CommandLine program = CommandTree.create();
        List<String> errors = new ArrayList<>();
        int checked = 0;
        for (Page page : Page.ALL) {
            for (FencedCodeBlock block : page.all(FencedCodeBlock.class).toList()) {
                if (block.getInfo().equals("mermaid")) continue;
                for (String line :
                        block.getLiteral().replaceAll(" *\\\\\n *", " ").lines().toList()) {
                    Matcher command = COMMAND.matcher(line);
                    // serf parses its flags as Go does, not with picocli.
                    if (!command.matches() || command.group(1).startsWith("serf ")) continue;
                    checked++;
                    try {
                        program.parseArgs(words(command.group(1)));
                    } catch (ParameterException e) {
                        errors.add(page.path() + ":" + Page.lineOf(block) + ": " + command.group(1) + ": "
                                + e.getMessage());
                    }
                }
            }
        }
        assertThat(checked).isPositive();
        assertThat(errors).isEmpty();
    }

    private static String[] words(String arguments) {
        return WORD.matcher(arguments)
                .results()
                .map(word -> word.group(word.group(1) != null ? 1 : word.group(2) != null ? 2 : 3))
                .toArray(String[]::new);
    }
}
