package dev.grapevine.docs;

import static dev.grapevine.docs.Markdown.code;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.source.tree.MethodTree;
import dev.grapevine.Grapevine;
import dev.grapevine.agent.NodeOptions;
import dev.grapevine.agent.Settings;
import dev.grapevine.settings.Setting;
import dev.grapevine.settings.SettingTable;
import dev.grapevine.spring.SpringTypes;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Parameter;
import java.lang.reflect.ParameterizedType;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Describes the settings of the builder, the Spring Boot starter and the agent from their declarations. */
final class SettingsPage {
    private static final String STARTER = "integrations/spring-boot";
    static final Path METADATA =
            Path.of(STARTER, "src/main/resources/META-INF/additional-spring-configuration-metadata.json");
    private static final Pattern AGENT_SETTING = Pattern.compile("([\\w.-]+) (?:= )?(.+?) +# (.+)");

    private SettingsPage() {}

    static Markdown render() throws IOException, ReflectiveOperationException {
        Markdown page = new Markdown().block("# Settings").block("""
                        A node has the same settings wherever it runs, and only their spelling differs:

                        | where | example |
                        |---|---|
                        | Java | `Grapevine.builder(name).gossipMode(GossipMode.PUSH).fanout(3)`, with `GossipMode` from `dev.grapevine.core` |
                        | Spring Boot | `grapevine.gossip-mode=push` and `grapevine.fanout=3` |
                        | the agent | `--gossip-mode push --fanout 3`, the variable `GRAPEVINE_FANOUT=3`, or `fanout = 3` in its file |

                        [The builder](#the-builder), [Spring Boot](#spring-boot) and [the agent](#the-agent) each have some more of their own.
                        """);
        node(page);
        builder(page);
        spring(page);
        agent(page);
        return page;
    }

    private static void node(Markdown page) {
        page.block("## Every node").block("""
                        A flag is off by default. A duration is written like `200ms` or `20s`. A size is a number of bytes, or has a unit:
                        2 MiB is `2MB` in Spring Boot, and `2MiB` in the agent. In Java, the rules `tls.*` are methods of `TlsOptions`.
                        """).table("setting", "type", "meaning");
        for (Setting<?> setting : SettingTable.ALL) {
            String note = "";
            if (!NodeOptions.ALL.contains(setting)) note = " The agent does not have it.";
            else if (!NodeOptions.nameOf(setting).equals(setting.name()))
                note = " The agent calls it " + code(NodeOptions.nameOf(setting)) + ".";
            else if (setting.defaultText()
                    .filter(text -> !text.equals(NodeOptions.defaultOf(setting).toString()))
                    .isPresent())
                note = " The agent's default is "
                        + code(NodeOptions.defaultOf(setting).toString()) + ".";
            page.row(code(setting.name()), Setting.format(setting.type()), setting.description() + note);
        }
    }

    /** Returns the builder's methods that set something, with their Javadoc. */
    static List<Javadoc> builderMethods() throws IOException {
        return Javadoc.of("node", Grapevine.Builder.class).members().stream()
                .filter(member -> member.tree() instanceof MethodTree method
                        && String.valueOf(method.getReturnType()).equals("Builder"))
                .toList();
    }

    static Optional<Setting<?>> rowOf(Javadoc method) {
        return SettingTable.ALL.stream()
                .filter(setting -> ((MethodTree) method.tree()).getName().contentEquals(setting.methodName()))
                .findFirst();
    }

    /** Returns what editors show for Spring's properties: the entries written by hand, and one for each row of the table. */
    static String springMetadata() throws IOException {
        ObjectNode metadata = JsonMapper.shared().createObjectNode();
        ArrayNode properties = metadata.putArray("properties").addAll(writtenByHand());
        for (Setting<?> setting : SettingTable.ALL) {
            ObjectNode property = properties
                    .addObject()
                    .put("name", "grapevine." + setting.name())
                    .put("type", SpringTypes.of(setting))
                    .put("sourceType", SettingTable.class.getName())
                    .put("description", setting.description().replace("`", ""));
            if (setting.equals(SettingTable.CLUSTER))
                property.put("description", setting.meaning() + " The default is the application's name.");
            else setting.defaultText().ifPresent(text -> property.put("defaultValue", text));
        }
        return metadata.toPrettyString() + "\n";
    }

    private static List<JsonNode> writtenByHand() throws IOException {
        return JsonMapper.shared()
                .readTree(Repository.read(METADATA))
                .get("properties")
                .valueStream()
                .filter(property -> !property.has("sourceType"))
                .toList();
    }

    private static void builder(Markdown page) throws IOException {
        page.block("## The builder")
                .block("These methods of `Grapevine.builder(name)` take objects, which no text can describe.")
                .table("method", "meaning and default");
        for (Javadoc member : builderMethods()) {
            if (rowOf(member).isPresent()) continue;
            MethodTree method = (MethodTree) member.tree();
            StringBuilder meaning = new StringBuilder(member.body());
            member.parameters().forEach((name, text) -> meaning.append(" " + code(name) + ": " + text + "."));
            String parameters =
                    method.getParameters().stream().map(Object::toString).collect(joining(", ", "(", ")"));
            page.row(code(method.getName() + parameters), meaning.toString());
        }
    }

    private static void spring(Markdown page) throws IOException, ClassNotFoundException {
        page.block("## Spring Boot").block("""
                        The further properties of [the starter](../how-to/spring.md). With it, `grapevine.cluster` defaults to the application's
                        name, and must be set for discovery with Spring Cloud. The tags `host` and `zone` default to the variables `NODE_NAME`
                        and `NODE_ZONE`.
                        """).table("property", "type", "default", "meaning");
        for (Path file : Repository.FILES) {
            String name = file.getFileName().toString();
            if (!file.startsWith(STARTER + "/src/main")
                    || !name.endsWith("Properties.java")
                    || name.equals("NodeProperties.java")) continue;
            Class<?> type = Class.forName("dev.grapevine.spring." + name.replace(".java", ""));
            properties(page, type.getAnnotation(ConfigurationProperties.class).value(), type);
        }
        for (JsonNode property : writtenByHand())
            page.row(
                    code(property.get("name").asString()),
                    property.get("type").asString().replace("java.lang.", ""),
                    property.has("defaultValue")
                            ? code(property.get("defaultValue").asString())
                            : "",
                    property.get("description").asString());
    }

    private static void properties(Markdown page, String prefix, Class<?> type) throws IOException {
        Map<String, String> meanings = Javadoc.of(STARTER, type).parameters();
        for (Parameter property : type.getDeclaredConstructors()[0].getParameters()) {
            String name =
                    prefix + "." + property.getName().replaceAll("[A-Z]", "-$0").toLowerCase(Locale.ROOT);
            if (property.getType().isRecord()) {
                properties(page, name, property.getType());
                continue;
            }
            DefaultValue declared = property.getAnnotation(DefaultValue.class);
            String implicit = property.getType() == boolean.class ? "false" : "";
            page.row(
                    code(name),
                    property.getType().getSimpleName(),
                    code(declared == null ? implicit : String.join(",", declared.value())),
                    meanings.get(property.getName()));
            if (property.getParameterizedType() instanceof ParameterizedType map
                    && map.getRawType() == Map.class
                    && map.getActualTypeArguments()[1] instanceof Class<?> value
                    && value.isRecord()) properties(page, name + ".NAME", value);
        }
    }

    /** Reads the text of the defaults, because the parsed configuration has lost their order. */
    private static void agent(Markdown page) throws ReflectiveOperationException {
        page.block("## The agent").block("""
                        In order of precedence: [options](commands.md#grapevine-agent), variables, the `--config` file, and these defaults.
                        The variable of `http.read-token` is `GRAPEVINE_HTTP_READ_TOKEN`, and so on; `tags` and `services` have none.
                        Besides seeds, `join` takes [seed providers](../how-to/seed-providers.md) such as `"provider=k8s ..."`.
                        """).table("setting", "default", "meaning");
        Field defaults = Settings.class.getDeclaredField("DEFAULTS");
        defaults.setAccessible(true);
        String section = "";
        for (String line :
                defaults.get(null).toString().lines().map(String::strip).toList()) {
            if (line.endsWith(" {")) section = line.replace(" {", ".");
            else if (line.equals("}")) section = "";
            else {
                Matcher setting = AGENT_SETTING.matcher(line);
                assertThat(setting.matches())
                        .as("a setting with a comment: %s", line)
                        .isTrue();
                page.row(code(section + setting.group(1)), code(setting.group(2)), Markdown.escape(setting.group(3)));
            }
        }
    }
}
