package dev.grapevine.system.tls;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A root, an issuing CA and a leaf, among the other certificates that come to be over the years. Tests name them by a word. */
final class Hierarchy {
    private static final Issued ROOT = Issued.root("root");
    private static final Issued OLD_ROOT = Issued.root("old root");
    private static final Issued NAMESAKE = Issued.root("root");
    private static final Issued POLICY = ROOT.intermediate("policy", 70);
    private static final Issued ISSUING = ROOT.intermediate("issuing", 800);
    private static final Issued NO_CA = ROOT.leaf(900);
    private static final Issued SHALLOW = Issued.sign(ROOT, "shallow", Issued.newKeys(), 0, -1000, 900);

    static final Issued LEAF = ISSUING.leaf(90);

    private static final Map<String, Issued> ALL = Map.ofEntries(
            Map.entry("leaf", LEAF),
            Map.entry("root", ROOT),
            Map.entry("root-expired", Issued.sign(null, "root", ROOT.keys(), Issued.ANY_DEPTH, -1000, -1)),
            Map.entry("old-root", OLD_ROOT),
            Map.entry("namesake", NAMESAKE),
            Map.entry("link", NAMESAKE.certify(ROOT, 60)),
            Map.entry("cross", OLD_ROOT.certify(ROOT, 2)),
            Map.entry("cross-expired", OLD_ROOT.certify(ROOT, -1)),
            Map.entry("cross-back", ROOT.certify(OLD_ROOT, 500)),
            Map.entry("issuing", ISSUING),
            Map.entry("issuing-expiring", ROOT.certify(ISSUING, 3)),
            Map.entry("issuing-expired", ROOT.certify(ISSUING, -1)),
            Map.entry("issuing-future", Issued.sign(ROOT, "issuing", ISSUING.keys(), Issued.ANY_DEPTH, 1, 950)),
            Map.entry("issuing-no-ca", Issued.sign(ROOT, "issuing", ISSUING.keys(), Issued.NO_CA, -1000, 950)),
            Map.entry("issuing-other-key", ROOT.intermediate("issuing", 950)),
            Map.entry("issuing-forged", Issued.root("root").certify(ISSUING, 950)),
            Map.entry("policy", POLICY),
            Map.entry("issuing-by-policy", POLICY.certify(ISSUING, 700)),
            Map.entry("no-ca", NO_CA),
            Map.entry("issuing-by-no-ca", NO_CA.certify(ISSUING, 950)),
            Map.entry("shallow", SHALLOW),
            Map.entry("issuing-too-deep", SHALLOW.certify(ISSUING, 950)));

    private Hierarchy() {}

    static List<String> words() {
        return ALL.keySet().stream().sorted().toList();
    }

    static List<Issued> of(String words) {
        return Stream.of(words.split(" +"))
                .filter(word -> !word.isEmpty())
                .map(ALL::get)
                .toList();
    }
}
