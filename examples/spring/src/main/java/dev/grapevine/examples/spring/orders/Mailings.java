package dev.grapevine.examples.spring.orders;

import dev.grapevine.coordination.JobOptions;
import dev.grapevine.coordination.JobRun;
import dev.grapevine.spring.GrapevineJob;
import org.springframework.stereotype.Component;

/** Jobs of which each occurrence runs on one instance. */
@Component
class Mailings {
    private final BackOffice backOffice;

    Mailings(BackOffice backOffice) {
        this.backOffice = backOffice;
    }

    /** No period may be left out, so a run that fails, hangs or dies is repeated. Its scheduled time identifies a duplicate. */
    @GrapevineJob(
            name = "invoices",
            fixedRate = "${shop.invoice-interval}",
            timeout = "5m",
            retries = 5,
            misfire = JobOptions.Misfire.RUN_ALL)
    void sendInvoices(JobRun run) throws InterruptedException {
        backOffice.perform("invoices for " + run.scheduledTime(), run.fencingToken());
    }

    /** Better none than two, so it has no retries. */
    @GrapevineJob(name = "newsletter", cron = "${shop.newsletter-cron}", zone = "Europe/Berlin", timeout = "1h")
    void sendNewsletter(JobRun run) throws InterruptedException {
        backOffice.perform("newsletter for " + run.scheduledTime(), run.fencingToken());
    }
}
