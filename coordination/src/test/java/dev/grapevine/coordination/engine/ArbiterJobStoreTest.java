package dev.grapevine.coordination.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.coordination.engine.ArbiterJobStore.Result;
import dev.grapevine.membership.Member;
import dev.grapevine.wire.Headers;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ArbiterJobStoreTest implements ArbiterJobStore.Calls {
    private static final String KEY = "r/j";
    private static final Register NONE = Register.absent(KEY);
    private static final Result TIMEOUT = new Result.Failed("no answer", true);
    private static final String LONGEST_NAME = "n".repeat(Member.MAX_NAME_BYTES);

    private record Call(Supplier<Result> effect, Consumer<Result> onResult) {}

    private final Map<String, String> records = new HashMap<>();
    private final ArrayDeque<Call> calls = new ArrayDeque<>();
    private final List<String> results = new ArrayList<>();
    private final ArbiterJobStore store = new ArbiterJobStore(this);

    @Override
    public void read(String key, Consumer<Result> onResult) {
        calls.add(new Call(() -> new Result.Value(records.get(key)), onResult));
    }

    @Override
    public void compareAndSet(String key, @Nullable String expected, String value, Consumer<Result> onResult) {
        Supplier<Result> effect = () -> {
            if (!Objects.equals(records.get(key), expected)) return new Result.Refused();
            records.put(key, value);
            return new Result.Value(value);
        };
        calls.add(new Call(effect, onResult));
    }

    private static Register version(long token) {
        return new Register(KEY, token, 1, "a", new byte[0], 1);
    }

    private void write(Register previous, Register next) {
        store.write(previous, next, () -> results.add("done"), failure -> results.add(failure.message()));
    }

    /** Returns how many calls it took. */
    private int answerAll() {
        int count = 0;
        for (Call call; (call = calls.poll()) != null; count++) call.onResult.accept(call.effect.get());
        return count;
    }

    /** Members of later releases find this text in the store. */
    @Test
    void theStoredTextOfARegisterStaysTheSame() {
        Register paused = new Register(
                Keys.CONTROL_LOCK + "j", 7, 2, "a", Register.encode(new JobControl(true, 5, 6, Headers.NONE, 0)), 1);
        String text = "job1:AS0HAgFhAwEFBgA=";

        assertThat(RegisterText.encode(paused)).isEqualTo(text);
        assertThat(JobControl.of(RegisterText.decode(paused.key(), text)).isPaused())
                .isTrue();
    }

    private long storedToken() {
        return RegisterText.decode(KEY, Objects.requireNonNull(records.get(KEY)))
                .token();
    }

    @Test
    void aWriteTakesOneCallIfTheWriterKnowsTheVersionBefore() {
        records.put(KEY, RegisterText.encode(version(1)));
        write(version(1).withTimeToLive(7), version(2));
        assertThat(answerAll()).isEqualTo(1);
        assertThat(storedToken()).isEqualTo(2);
    }

    @Test
    void aWriteReplacesAnyEarlierVersionAndNoLaterOne() {
        records.put(KEY, RegisterText.encode(version(1)));
        write(version(2), version(3));
        answerAll();
        write(version(1), version(2));
        answerAll();
        assertThat(results).containsExactly("done", "done");
        assertThat(storedToken()).isEqualTo(3);
    }

    @Test
    void aWriteThatHasTimedOutCannotUndoALaterOne() {
        write(NONE, version(1));
        Call late = calls.remove();
        late.onResult.accept(TIMEOUT);
        answerAll();
        write(version(1), version(2));
        answerAll();
        assertThat(late.effect.get()).isEqualTo(new Result.Refused());
        assertThat(results).containsExactly("no answer", "done");
        assertThat(storedToken()).isEqualTo(2);
    }

    @Test
    void aWriteWhoseReplyIsLostIsDone() {
        write(NONE, version(1));
        Call call = calls.remove();
        assertThat(call.effect.get()).isInstanceOf(Result.Value.class);
        call.onResult.accept(TIMEOUT);
        answerAll();
        assertThat(results).containsExactly("done");
    }

    @Test
    void twoCallsRunAtATimeAndThoseBehindThemFailWithTheFirstTimeout() {
        for (int token = 1; token <= 5; token++) write(NONE, version(token));
        assertThat(calls).hasSize(2);
        calls.remove().onResult.accept(TIMEOUT);
        assertThat(results).containsExactly("no answer", "no answer", "no answer");
    }

    @Test
    void aRecordThatCannotBeReadIsReportedAndKept() {
        records.put(KEY, "job2:AAAA");
        write(NONE, version(1));
        answerAll();
        assertThat(results).singleElement().asString().contains("cannot read");
        assertThat(records).containsEntry(KEY, "job2:AAAA");
    }

    @Test
    void theLargestRecordFitsWithAllThatIsDue() {
        long time = JobRecord.NEVER - 1;
        String text = Character.toString(0x1F347).repeat(JobRecord.MAX_TEXT);
        JobRecord.Retry retry = new JobRecord.Retry(time, true, 1_000_001, time);
        JobRecord.Attempt attempt =
                new JobRecord.Attempt(retry, LONGEST_NAME, Long.MAX_VALUE, time, time, JobRecord.Outcome.FAILED, text);
        List<JobRecord.Retry> retries = Collections.nCopies(JobRecord.MAX_RETRIES, retry);
        JobRecord record = new JobRecord(
                text, time, time, time, retries, Collections.nCopies(JobRecord.MAX_ATTEMPTS, attempt), text, time);
        JobRecord stored = JobRecord.of(storeLargest(KEY, Register.encode(record)));
        assertThat(stored.retries()).isEqualTo(retries);
        assertThat(List.of(stored.cursor(), stored.next(), stored.triggered())).containsOnly(time);
        assertThat(stored.attempts().getFirst().of()).isEqualTo(retry);
        assertThat(text).startsWith(stored.attempts().getFirst().error());
    }

    @Test
    void aTriggerWithLongHeadersIsStoredWithoutThem() {
        byte[] headers = Headers.encode(Map.of("baggage", "b".repeat(4_000)));
        JobControl stored = JobControl.of(storeLargest("c/j", Register.encode(new JobControl(true, 1, 2, headers, 0))));
        assertThat(stored.isPaused()).isTrue();
        assertThat(stored.triggered()).isEqualTo(2);
    }

    private static Register storeLargest(String key, byte[] value) {
        String text =
                RegisterText.encode(new Register(key, Long.MAX_VALUE, Long.MAX_VALUE / 2, LONGEST_NAME, value, 1));
        assertThat(text).matches("\\p{Graph}{1,2000}");
        Register stored = RegisterText.decode(key, text);
        assertThat(RegisterText.encode(stored)).isEqualTo(text);
        return stored;
    }
}
