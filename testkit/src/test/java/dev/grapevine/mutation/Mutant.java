package dev.grapevine.mutation;

/**
 * A sampled mutant.
 *
 * @param id a hash that survives edits to other methods
 * @param population how many mutants the area has in all
 * @param file the source file, relative to the source root
 */
record Mutant(String id, String area, int population, String file, int line, String change) {
    static Mutant parse(String row) {
        String[] cells = row.split("\t", -1);
        return new Mutant(
                cells[0], cells[1], Integer.parseInt(cells[2]), cells[3], Integer.parseInt(cells[4]), cells[5]);
    }

    String toRow() {
        return String.join("\t", id, area, String.valueOf(population), file, String.valueOf(line), change);
    }
}
