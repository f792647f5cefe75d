package org.apache.mesos;

import java.util.Comparator;

/** Replaces the class of this name in mesos.jar. Marathon loads the library and checks its version when it starts. */
public class MesosNativeLibrary {
    /** The release of Mesos whose driver interface is implemented. */
    public static final String VERSION = "1.11.0";

    public static void load() {
        // The HTTP driver needs no library.
    }

    public static void load(String path) {
        load();
    }

    public static Version version() {
        return new Version(1, 11);
    }

    /** A release of Mesos. */
    public static class Version implements Comparable<Version> {
        private static final Comparator<Version> ORDER = Comparator.<Version>comparingLong(version -> version.major)
                .thenComparingLong(version -> version.minor)
                .thenComparingLong(version -> version.patch);

        public final long major;
        public final long minor;
        public final long patch;

        public Version(long major, long minor, long patch) {
            this.major = major;
            this.minor = minor;
            this.patch = patch;
        }

        public Version(long major, long minor) {
            this(major, minor, 0);
        }

        public Version(long major) {
            this(major, 0);
        }

        @Override
        public int compareTo(Version other) {
            return ORDER.compare(this, other);
        }

        public boolean equals(Version other) {
            return other != null && compareTo(other) == 0;
        }

        public boolean before(Version other) {
            return compareTo(other) < 0;
        }

        public boolean after(Version other) {
            return compareTo(other) > 0;
        }
    }
}
