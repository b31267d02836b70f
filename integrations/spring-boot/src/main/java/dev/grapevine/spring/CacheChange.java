package dev.grapevine.spring;

import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * An eviction or update, which inside a transaction reaches the other members after the commit. Any earlier, they
 * would load the old row again and keep it.
 *
 * @param locally makes the change on this member, at once, so that the transaction reads its own writes
 * @param everywhere makes it on all members
 * @param evict removes the affected entries on all members, which is right whatever the database holds
 */
record CacheChange(Runnable locally, Runnable everywhere, Runnable evict) {
    static final boolean HAS_TRANSACTIONS = ClassUtils.isPresent(
            "org.springframework.transaction.support.TransactionSynchronization", CacheChange.class.getClassLoader());

    static CacheChange eviction(Runnable locally, Runnable everywhere) {
        return new CacheChange(locally, everywhere, everywhere);
    }

    void apply() {
        if (HAS_TRANSACTIONS && Deferred.tryRegister(this)) locally.run();
        else everywhere.run();
    }

    private static final class Deferred implements TransactionSynchronization {
        private final CacheChange change;
        private boolean mayBeUndone;

        private Deferred(CacheChange change) {
            this.change = change;
        }

        static boolean tryRegister(CacheChange change) {
            if (!TransactionSynchronizationManager.isSynchronizationActive()
                    || !TransactionSynchronizationManager.isActualTransactionActive()) return false;
            TransactionSynchronizationManager.registerSynchronization(new Deferred(change));
            return true;
        }

        @Override
        public void savepointRollback(Object savepoint) {
            mayBeUndone = true;
        }

        // Unlike afterCommit, this is also called for a change that another afterCommit makes.
        @Override
        public void afterCompletion(int status) {
            if (status == STATUS_COMMITTED && !mayBeUndone) change.everywhere.run();
            else change.evict.run();
        }

        /** Before the application's own callbacks, which may read the cache. */
        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }
    }
}
