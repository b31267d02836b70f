/** Scheduled jobs, locks, leader election and rate limits: {@link dev.grapevine.coordination.Coordination}. */
module dev.grapevine.coordination {
    requires static org.jspecify;
    requires transitive dev.grapevine;
    requires com.cronutils;
    requires org.slf4j;

    exports dev.grapevine.coordination;
}
