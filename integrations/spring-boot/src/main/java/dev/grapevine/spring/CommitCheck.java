package dev.grapevine.spring;

import dev.grapevine.coordination.Lease;
import dev.grapevine.coordination.LeaseLostException;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Turns the commit of a transaction under a lost lease or a cancelled run into a rollback. Needs {@code spring-tx}. */
final class CommitCheck implements BeanPostProcessor {
    private static final TransactionExecutionListener LISTENER = new TransactionExecutionListener() {
        @Override
        public void beforeCommit(TransactionExecution transaction) {
            Lease.checkCurrentThread();
        }
    };

    /** Leaves out reactive transactions, which commit on a thread that may work under another's lease. */
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof PlatformTransactionManager && bean instanceof ConfigurableTransactionManager manager) {
            // The application may have set an immutable collection.
            List<TransactionExecutionListener> listeners = new ArrayList<>(manager.getTransactionExecutionListeners());
            listeners.add(LISTENER);
            manager.setTransactionExecutionListeners(listeners);
        }
        return bean;
    }

    /** Returns false, and does nothing, if this thread has no transaction. */
    static boolean runAfterCurrentTransaction(Runnable action) {
        if (!isInTransaction()) return false;
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                action.run();
            }
        });
        return true;
    }

    private static boolean isInTransaction() {
        return TransactionSynchronizationManager.isSynchronizationActive()
                && TransactionSynchronizationManager.isActualTransactionActive();
    }

    /** For a lock that was taken within a transaction: it is no longer bound to the thread when that commits. */
    static void failCurrentTransaction(LeaseLostException loss) {
        if (!isInTransaction()) return;
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
            @Override
            public void beforeCommit(boolean isReadOnly) {
                throw loss;
            }
        });
    }
}
