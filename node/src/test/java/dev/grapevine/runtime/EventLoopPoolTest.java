package dev.grapevine.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class EventLoopPoolTest {
    private final EventLoopPool loops = new EventLoopPool(2);

    @Test
    void loopsAreSharedAtTheLimitAndStopWithTheirLastNode() throws IOException {
        EventLoop first = loops.acquire();
        EventLoop second = loops.acquire();
        assertThat(second).isNotSameAs(first);
        assertThat(loops.acquire()).isSameAs(first);
        loops.release(first);
        loops.release(second);
        assertThat(first.isOpen()).isTrue();
        assertThat(second.isOpen()).isFalse();
        loops.release(first);
        assertThat(first.isOpen()).isFalse();
    }

    @Test
    void aCrashedLoopIsNotHandedOut() throws IOException {
        EventLoop broken = loops.acquire();
        EventLoop second = loops.acquire();
        broken.close();
        EventLoop third = loops.acquire();
        assertThat(third).isNotIn(broken, second);
        loops.release(second);
        loops.release(third);
    }
}
