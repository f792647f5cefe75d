package pulumimesos.driver;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the master to subscribe to. Addresses are URIs of the form {@code //host:port}. */
interface MasterDetector {
    /** Reports the leader, or null while there is none, now and after every change, until the thread is interrupted. */
    void watch(Consumer<URI> listener) throws InterruptedException;

    /** Accepts {@code zk://[user:password@]servers/path}, {@code host:port}, or a {@code file://} with one of them. */
    static MasterDetector parse(String master) throws IOException {
        String url = master;
        if (url.startsWith("file://")) {
            byte[] content = Files.readAllBytes(Paths.get(url.substring("file://".length())));
            url = new String(content, StandardCharsets.UTF_8).trim();
        }
        if (url.startsWith("zk://")) {
            return new ZooKeeperDetector(url);
        }
        URI address = parseAddress(url);
        return listener -> listener.accept(address);
    }

    /** Accepts {@code host:port}, a libprocess id, or the location of a redirect. */
    static URI parseAddress(String text) throws IOException {
        // Without the text, which may be a mistyped URL with a password.
        String fault = "the master must be like host:port or zk://host:port/path";
        Matcher parts = Pattern.compile("(?:master@|(?:https?:)?//)?([^/@]+):(\\d{1,5})(?:/.*)?")
                .matcher(text);
        if (!parts.matches()) {
            throw new IOException(fault);
        }
        try {
            return new URI(null, null, parts.group(1), Integer.parseInt(parts.group(2)), null, null, null);
        } catch (URISyntaxException error) {
            throw new IOException(fault);
        }
    }
}
