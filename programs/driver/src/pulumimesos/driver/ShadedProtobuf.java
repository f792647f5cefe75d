package pulumimesos.driver;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Scanner;

/** Adapts the driver to the "shaded-protobuf" variant of mesos.jar, which Spark has: its protobuf is in another package. */
final class ShadedProtobuf {
    private static final String USUAL_PACKAGE = "com/google/protobuf/";
    private static final String SHADED_PACKAGE = "org/apache/mesos/protobuf/";

    // Tags of the constant pool, from section 4.4 of the Java Virtual Machine Specification.
    private static final int UTF8 = 1;
    private static final int LONG = 5;
    private static final int DOUBLE = 6;
    /** Bytes after the tag, for each tag of Java 8 that has a fixed size. */
    private static final int[] CONSTANT_BYTES = {0, 0, 0, 4, 4, 8, 8, 2, 2, 4, 4, 4, 4, 0, 0, 3, 2, 0, 4};

    private static final int HEADER_BYTES = 8;

    private ShadedProtobuf() {}

    /** Reads a class of the first mesos.jar, because a class path may have both variants. */
    static boolean isInUse() {
        InputStream code = ClassLoader.getSystemResourceAsStream("org/apache/mesos/Protos$FrameworkID.class");
        if (code == null) {
            return false;
        }
        try (Scanner text = new Scanner(code, "ISO-8859-1")) {
            return text.findWithinHorizon(SHADED_PACKAGE, 0) != null;
        }
    }

    /** All names of a class file are in its constant pool, and the rest refers to them by index. */
    static byte[] relocate(byte[] code) throws IOException {
        DataInputStream input = new DataInputStream(new ByteArrayInputStream(code));
        ByteArrayOutputStream result = new ByteArrayOutputStream();
        DataOutputStream output = new DataOutputStream(result);
        copy(input, output, HEADER_BYTES);
        int count = input.readUnsignedShort();
        output.writeShort(count);
        int index = 1;
        while (index < count) {
            int tag = input.readUnsignedByte();
            output.writeByte(tag);
            if (tag == UTF8) {
                output.writeUTF(input.readUTF().replace(USUAL_PACKAGE, SHADED_PACKAGE));
            } else {
                copy(input, output, CONSTANT_BYTES[tag]);
            }
            index += tag == LONG || tag == DOUBLE ? 2 : 1;
        }
        copy(input, output, input.available());
        return result.toByteArray();
    }

    private static void copy(DataInputStream input, DataOutputStream output, int count) throws IOException {
        byte[] bytes = new byte[count];
        input.readFully(bytes);
        output.write(bytes);
    }
}
