package pulumimesos.driver;

import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.nio.file.Paths;
import java.security.ProtectionDomain;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.stream.Stream;

/**
 * Puts this jar's classes in the place of those of mesos.jar. It is a Java agent because the start scripts of Marathon
 * and Metronome have a fixed class path. It also runs in their {@code java -version}, so it uses nothing but the JDK.
 */
public final class JavaAgent implements ClassFileTransformer {
    private static final String JNI_SYMBOL = "Java_org_apache_mesos_MesosSchedulerDriver_initialize";

    private final Map<String, byte[]> replacements = new HashMap<>();
    private final boolean isShaded = ShadedProtobuf.isInUse();

    private JavaAgent(JarFile jar) throws IOException {
        for (JarEntry entry : Collections.list(jar.entries())) {
            if (entry.getName().startsWith("org/apache/mesos/")) {
                byte[] code = new byte[(int) entry.getSize()];
                try (DataInputStream input = new DataInputStream(jar.getInputStream(entry))) {
                    input.readFully(code);
                }
                replacements.put(entry.getName(), code);
            }
        }
    }

    /** Does nothing if the process has Mesos' bindings, unless PULUMI_MESOS_DRIVER is "http". */
    public static void premain(String options, Instrumentation instrumentation) throws IOException, URISyntaxException {
        if (!"http".equals(System.getenv("PULUMI_MESOS_DRIVER")) && libraries().anyMatch(JavaAgent::hasBindings)) {
            return;
        }
        URI location = JavaAgent.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toURI();
        try (JarFile jar = new JarFile(new File(location))) {
            instrumentation.addTransformer(new JavaAgent(jar));
        }
    }

    /** Where mesos.jar would look. A site's own start script may name a library that the installation cannot know. */
    private static Stream<Path> libraries() {
        String named = System.getenv().getOrDefault("MESOS_NATIVE_JAVA_LIBRARY", System.getenv("MESOS_NATIVE_LIBRARY"));
        if (named != null) {
            return Stream.of(Paths.get(named));
        }
        return Stream.of(System.getProperty("java.library.path").split(File.pathSeparator))
                .map(folder -> Paths.get(folder, "libmesos.so"));
    }

    private static boolean hasBindings(Path library) {
        try (Scanner strings = new Scanner(library, "ISO-8859-1")) {
            strings.useDelimiter("\0+");
            while (strings.hasNext()) {
                if (JNI_SYMBOL.equals(strings.next())) {
                    return true;
                }
            }
            return false;
        } catch (IOException unreadable) {
            return false;
        }
    }

    @Override
    public byte[] transform(ClassLoader loader, String name, Class<?> old, ProtectionDomain domain, byte[] code) {
        if (isShaded && name != null && name.startsWith("pulumimesos/")) {
            try {
                return ShadedProtobuf.relocate(code);
            } catch (IOException error) {
                throw new UncheckedIOException(error);
            }
        }
        return replacements.get(name + ".class");
    }
}
