package dev.grapevine.system.consul;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import tools.jackson.databind.json.JsonMapper;

/** The known differences from Consul, and the part of the documentation that is generated from them. */
final class Differences {
    static final String FILE = "consul-differences.conf";

    /** A case with its two outcomes. */
    record Difference(String title, String consul, String grapevine) {
        /** Returns the line that would list it. */
        @Override
        public String toString() {
            return new JsonMapper().writeValueAsString(List.of(title, consul, grapevine));
        }
    }

    private Differences() {}

    static List<Difference> listed(Area area) {
        return groups(area).stream().flatMap(group -> cases(group).stream()).toList();
    }

    static List<Difference> between(Map<String, Object> consul, Map<String, Object> grapevine) {
        assertThat(grapevine.keySet()).isNotEmpty().isEqualTo(consul.keySet());
        List<Difference> differences = new ArrayList<>();
        consul.forEach((title, theirs) -> {
            Object ours = grapevine.get(title);
            if (theirs instanceof Shape expected && ours instanceof Shape actual) {
                List<String> missing = expected.missingIn(actual);
                if (!missing.isEmpty()) differences.add(new Difference(title, String.join(" ", missing), "absent"));
            } else if (!theirs.toString().equals(String.valueOf(ours)))
                differences.add(new Difference(title, theirs.toString(), String.valueOf(ours)));
        });
        return differences;
    }

    static String markdown() {
        StringBuilder text = new StringBuilder();
        for (Area area : Area.values()) {
            text.append("\n### ").append(area.heading).append("\n");
            text.append(config(area).getString("compared")).append("\n\n");
            if (groups(area).isEmpty()) text.append("No differences.\n");
            else text.append("| case | Consul | Grapevine | reason |\n|---|---|---|---|\n");
            for (Config group : groups(area)) {
                String reason = group.getString("reason");
                for (Difference each : cases(group)) {
                    text.append("| %s | %s | %s | %s |\n"
                            .formatted(code(each.title), code(each.consul), code(each.grapevine), reason));
                    reason = "as above";
                }
            }
        }
        return text.toString();
    }

    private static String code(String text) {
        return text.isEmpty() ? "nothing" : "`" + text.replace("|", "\\|").replace('`', '\'') + "`";
    }

    private static Config config(Area area) {
        return ConfigFactory.parseResources(FILE).getConfig(area.name().toLowerCase(Locale.ROOT));
    }

    private static List<? extends Config> groups(Area area) {
        return config(area).getConfigList("differences");
    }

    private static List<Difference> cases(Config group) {
        return group.getList("cases").stream()
                .map(row -> row.atKey("row").getStringList("row"))
                .map(row -> new Difference(row.get(0), row.get(1), row.get(2)))
                .toList();
    }
}
