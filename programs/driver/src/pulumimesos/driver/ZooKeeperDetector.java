package pulumimesos.driver;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Follows the masters' election: the node with the lowest sequence number describes the leader. */
final class ZooKeeperDetector implements MasterDetector {
    private static final Logger LOG = LoggerFactory.getLogger(ZooKeeperDetector.class);
    private static final Pattern URL = Pattern.compile("zk://(?:(.*)@)?([^/@]+)(/[^@]+?)/?");
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int SESSION_TIMEOUT_MS = 10_000;
    private static final int RETRY_MS = 1000;

    private final String login;
    private final String servers;
    private final String path;

    ZooKeeperDetector(String url) throws IOException {
        Matcher parts = URL.matcher(url);
        if (!parts.matches()) {
            throw new IOException("a ZooKeeper URL must be like zk://host:port,host:port/path");
        }
        login = parts.group(1);
        servers = parts.group(2);
        path = parts.group(3);
    }

    /** The last leader stays while ZooKeeper is down: a master that loses its leadership ends its subscriptions. */
    @Override
    public void watch(Consumer<URI> listener) throws InterruptedException {
        while (true) {
            try {
                watchInNewSession(listener);
            } catch (IOException | KeeperException | IllegalArgumentException error) {
                LOG.warn("Cannot read the leading master from {}{}: {}", servers, path, error.toString());
                Thread.sleep(RETRY_MS);
            }
        }
    }

    /** Any failure ends the session, because an ensemble that was restored from a backup would never accept it again. */
    private void watchInNewSession(Consumer<URI> listener) throws IOException, KeeperException, InterruptedException {
        Semaphore changes = new Semaphore(0);
        ZooKeeper client = new ZooKeeper(servers, SESSION_TIMEOUT_MS, event -> changes.release());
        try {
            if (login != null) {
                client.addAuthInfo("digest", login.getBytes(StandardCharsets.UTF_8));
            }
            if (!changes.tryAcquire(SESSION_TIMEOUT_MS, TimeUnit.MILLISECONDS)) {
                throw new IOException("no server answers");
            }
            while (true) {
                changes.drainPermits();
                listener.accept(readLeader(client));
                changes.acquire();
            }
        } finally {
            client.close();
        }
    }

    private URI readLeader(ZooKeeper client) throws IOException, KeeperException, InterruptedException {
        if (client.exists(path, true) == null) {
            return null;
        }
        Optional<String> first = client.getChildren(path, true).stream()
                .filter(name -> name.startsWith("json.info_"))
                .min(Comparator.naturalOrder());
        if (!first.isPresent()) {
            return null;
        }
        JsonNode info = JSON.readTree(client.getData(path + "/" + first.get(), false, null));
        return MasterDetector.parseAddress(info.path("pid").asText());
    }
}
