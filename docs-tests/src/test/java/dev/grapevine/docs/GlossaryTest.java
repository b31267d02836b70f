package dev.grapevine.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.commonmark.node.Text;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Keeps each name to one meaning, and the words that {@code docs/reference/glossary.md} has replaced from coming back. */
class GlossaryTest {
    private static final Pattern WORD_BOUNDARY = Pattern.compile("[^A-Za-z]+|(?<=[a-z])(?=[A-Z])");

    @ParameterizedTest(name = "{0} in {1}")
    @CsvSource(delimiter = ';', textBlock = """
            seat(s|ed)?;     (core|node|coordination)/src/main/.*|docs/.*;             voter
            heirs?;          (core|node|coordination)/src/main/.*|docs/.*;             preference list
            blockers?;       (core|node|coordination)/src/main/.*|docs/.*;             wait reason
            carriers?;       core/.*|docs/explanation/protocols/.*;                    route
            relay(s|ed)?;    coordination/.*|core/src/main/.*/(ring|state|topic)/.*|core/.*Tree.*; parent or gateway
            echo(es)?;       coordination/.*|core/.*/(protocol|state)/.*;              convergecast
            """)
    void aReplacedWordStaysAway(String word, String paths, String replacement) {
        Pattern replaced = Pattern.compile(word);

        assertThat(texts(paths)
                        .filter(file -> replaced.matcher(Repository.read(file).toLowerCase(Locale.ROOT))
                                .find())
                        .filter(file -> words(file).anyMatch(replaced.asMatchPredicate())))
                .as("files that should say: " + replacement)
                .isEmpty();
    }

    /** Names in code, quoted output, and the titles of findings in other systems are not prose. */
    @Test
    void aCopyOfTheServiceIsAlwaysCalledANode() {
        Pattern otherWord = Pattern.compile(
                "(?i)(?<![\\w-])((?<!grapevine )members?(?! lists?)|(?<!service )instances?|replicas of (a|the|your) (service|application))(?![\\w-])");

        assertThat(Page.ALL.stream()
                        .filter(page -> page.path().toString().matches("README.md|(docs|deploy|examples)/.*"))
                        .filter(page -> !page.path().endsWith("findings.md"))
                        .flatMap(page -> page.all(Text.class)
                                .filter(text ->
                                        otherWord.matcher(text.getLiteral()).find())
                                .map(text -> page.path() + ":" + Page.lineOf(text))))
                .isEmpty();
    }

    /** A rumor is the same thing in the API and in the protocol. */
    @Test
    void unrelatedClassesOfTheLibraryHaveDifferentNames() {
        Stream<String> names = texts("(core|node|coordination)/src/main/java/.*/[A-Z]\\w*\\.java")
                .map(file -> file.getFileName().toString());

        assertThat(names.filter(name -> !name.equals("Rumor.java")))
                .isNotEmpty()
                .doesNotHaveDuplicates();
    }

    private static Stream<Path> texts(String paths) {
        return Repository.FILES.stream()
                .filter(file -> file.toString().matches(".*\\.(java|md)"))
                .filter(file -> file.toString().matches(paths));
    }

    private static Stream<String> words(Path file) {
        return WORD_BOUNDARY.splitAsStream(Repository.read(file)).map(word -> word.toLowerCase(Locale.ROOT));
    }
}
