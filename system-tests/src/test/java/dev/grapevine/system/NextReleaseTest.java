package dev.grapevine.system;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NextReleaseTest {
    /** {@link UpgradeIT} is too long for every build, so a refactoring could break it unnoticed. */
    @Test
    @Tag("slow")
    void itsEditsStillApplyAndCompile(@TempDir Path directory) throws IOException {
        NextRelease.build(directory);
    }
}
