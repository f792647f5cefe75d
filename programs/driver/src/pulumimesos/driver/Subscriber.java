package pulumimesos.driver;

import java.io.Closeable;
import java.io.IOException;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.apache.mesos.Protos.Credential;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a session with whichever master leads, and waits longer after each failed attempt. */
final class Subscriber implements Closeable {
    private static final Logger LOG = LoggerFactory.getLogger(Subscriber.class);
    private static final int MIN_BACKOFF_MS = 250;
    private static final int MAX_BACKOFF_MS = 8000;

    private final MasterDetector detector;
    private final Credential credential;
    private final Tls tls;
    private final Session.Listener listener;
    private final Thread detecting = Threads.create("detector", this::detect);
    private URI leader;
    /** The master of the next attempt: the leader, or where that has redirected to. */
    private URI target;

    private Session session;
    private int backoffMs = MIN_BACKOFF_MS;
    private boolean closed;

    Subscriber(String master, Credential credential, Session.Listener listener)
            throws IOException, GeneralSecurityException {
        this.detector = MasterDetector.parse(master);
        this.credential = credential;
        this.tls = Tls.isEnabled() ? new Tls() : null;
        this.listener = listener;
    }

    void start() {
        for (Thread thread : Arrays.asList(detecting, Threads.create("events", this::subscribe))) {
            // A scheduler without these threads would look healthy and do nothing.
            thread.setUncaughtExceptionHandler((ended, error) -> {
                LOG.error("{} has failed", ended.getName(), error);
                listener.failed("The scheduler driver has failed: " + error);
            });
            thread.start();
        }
    }

    /** Starts no more sessions. The current one stays until {@link #close}. */
    synchronized void retire() {
        closed = true;
        detecting.interrupt();
        notifyAll();
    }

    @Override
    public synchronized void close() {
        retire();
        closeSession();
    }

    private void detect() {
        try {
            detector.watch(this::setLeader);
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
        }
    }

    private void subscribe() {
        try {
            for (Session next = awaitSession(); next != null; next = awaitSession()) {
                backOff(next.run());
            }
        } catch (InterruptedException error) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void setLeader(URI detected) {
        if (!Objects.equals(leader, detected)) {
            LOG.info("Leading master: {}", detected == null ? "none" : detected.getAuthority());
            leader = detected;
            target = detected;
            backoffMs = MIN_BACKOFF_MS;
            closeSession();
            notifyAll();
        }
    }

    /** Returns null once the subscriber is closed. */
    private synchronized Session awaitSession() throws InterruptedException {
        while (target == null && !closed) {
            wait();
        }
        if (closed) {
            return null;
        }
        session = new Session(target, credential, tls, listener);
        return session;
    }

    private synchronized void backOff(Optional<URI> redirect) throws InterruptedException {
        // Only ZooKeeper is followed if there is one: its news of the same leader would end the redirected session.
        target = detector instanceof ZooKeeperDetector ? leader : redirect.orElse(leader);
        backoffMs = session.wasAccepted() ? MIN_BACKOFF_MS : Math.min(2 * backoffMs, MAX_BACKOFF_MS);
        wait(ThreadLocalRandom.current().nextInt(backoffMs / 2, backoffMs));
    }

    private void closeSession() {
        if (session != null) {
            session.close();
        }
    }
}
