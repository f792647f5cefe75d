package pulumimesos.driver;

import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;
import java.util.Collection;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;

/** TLS as the LIBPROCESS_SSL_* variables of Mesos' library describe it. The master's certificate is always verified. */
final class Tls {
    private static final String PREFIX = "LIBPROCESS_SSL_";
    private static final Pattern PRIVATE_KEY = Pattern.compile("-BEGIN PRIVATE KEY-+([^-]+)-");

    private final SSLSocketFactory sockets;

    Tls() throws IOException, GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(readIdentity(), readAuthorities(), null);
        sockets = context.getSocketFactory();
    }

    static boolean isEnabled() {
        return isSet("ENABLED");
    }

    /** Whether plain text is allowed where TLS fails, as it is while a site turns TLS on or off. */
    static boolean allowsPlainText() {
        return isSet("SUPPORT_DOWNGRADE");
    }

    Socket handshake(Socket plain, URI master) throws IOException {
        SSLSocket socket = (SSLSocket) sockets.createSocket(plain, master.getHost(), master.getPort(), true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        parameters.setProtocols(Stream.of(socket.getSupportedProtocols())
                .filter(name -> name.matches("TLSv1\\.[23]"))
                .toArray(String[]::new));
        socket.setSSLParameters(parameters);
        socket.startHandshake();
        return socket;
    }

    private static boolean isSet(String name) {
        String value = System.getenv(PREFIX + name);
        return "true".equals(value) || "1".equals(value);
    }

    private static KeyManager[] readIdentity() throws IOException, GeneralSecurityException {
        String certificateFile = System.getenv(PREFIX + "CERT_FILE");
        String keyFile = System.getenv(PREFIX + "KEY_FILE");
        if (certificateFile == null || keyFile == null) {
            return new KeyManager[0];
        }
        Certificate[] chain = readCertificates(certificateFile);
        // The store exists only in memory, but Java insists on a password.
        char[] password = "unused".toCharArray();
        KeyStore store = emptyStore();
        store.setKeyEntry("client", readKey(keyFile, chain[0].getPublicKey().getAlgorithm()), password, chain);
        KeyManagerFactory factory = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        factory.init(store, password);
        return factory.getKeyManagers();
    }

    /** Returns null, which stands for Java's own authorities, if no file is named. */
    private static TrustManager[] readAuthorities() throws IOException, GeneralSecurityException {
        String file = System.getenv(PREFIX + "CA_FILE");
        if (file == null) {
            return null;
        }
        KeyStore store = emptyStore();
        for (Certificate authority : readCertificates(file)) {
            store.setCertificateEntry("authority-" + store.size(), authority);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(store);
        return factory.getTrustManagers();
    }

    private static PrivateKey readKey(String file, String algorithm) throws IOException, GeneralSecurityException {
        Matcher pem = PRIVATE_KEY.matcher(new String(Files.readAllBytes(Paths.get(file)), StandardCharsets.US_ASCII));
        if (!pem.find()) {
            throw new IOException(file + " has no PKCS #8 key; convert it with `openssl pkcs8 -topk8 -nocrypt`");
        }
        byte[] encoded = Base64.getMimeDecoder().decode(pem.group(1));
        return KeyFactory.getInstance(algorithm).generatePrivate(new PKCS8EncodedKeySpec(encoded));
    }

    private static Certificate[] readCertificates(String file) throws IOException, GeneralSecurityException {
        try (InputStream input = Files.newInputStream(Paths.get(file))) {
            Collection<? extends Certificate> found =
                    CertificateFactory.getInstance("X.509").generateCertificates(input);
            if (found.isEmpty()) {
                throw new IOException(file + " has no certificate");
            }
            return found.toArray(new Certificate[0]);
        }
    }

    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        return store;
    }
}
