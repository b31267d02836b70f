package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class SharedLoopsTest {
    private final SharedLoops loops = new SharedLoops(2);

    @Test
    void nodesShareLoopsOnceEachProcessorHasOneAndALoopEndsWithItsLastNode() throws IOException {
        Loop first = loops.take();
        Loop second = loops.take();
        assertThat(second).isNotSameAs(first);
        assertThat(loops.take()).isSameAs(first);
        loops.release(first);
        loops.release(second);
        assertThat(first.isOpen()).isTrue();
        assertThat(second.isOpen()).isFalse();
        loops.release(first);
        assertThat(first.isOpen()).isFalse();
    }

    @Test
    void aLoopThatBrokeGetsNoFurtherNodes() throws IOException {
        Loop broken = loops.take();
        Loop second = loops.take();
        broken.close();
        Loop third = loops.take();
        assertThat(third).isNotIn(broken, second);
        loops.release(second);
        loops.release(third);
    }
}
