package pulumimesos.driver;

import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The driver's threads. Like those of the native driver, they do not keep the process alive. */
final class Threads {
    private Threads() {}

    static Thread create(String name, Runnable work) {
        Thread thread = new Thread(work, "mesos-driver-" + name);
        thread.setDaemon(true);
        return thread;
    }

    /** Runs work in the order of its submission. The thread ends when it is idle, so no shutdown is needed. */
    static ExecutorService serial(String name) {
        ThreadPoolExecutor executor = new ThreadPoolExecutor(0, 1, 1, TimeUnit.MINUTES, new LinkedBlockingQueue<>());
        executor.setThreadFactory(work -> create(name, work));
        return executor;
    }
}
