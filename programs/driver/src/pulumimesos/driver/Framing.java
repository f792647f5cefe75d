package pulumimesos.driver;

import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;

/** Reads the lines and sized blocks that HTTP and Mesos' RecordIO are made of. */
final class Framing {
    private static final int MAX_LINE_BYTES = 16 << 10;
    private static final int MAX_BLOCK_BYTES = 256 << 20;

    private Framing() {}

    static String readLine(InputStream input) throws IOException {
        StringBuilder line = new StringBuilder();
        for (int next = input.read(); next != '\n'; next = input.read()) {
            if (next < 0) {
                throw new EOFException("the master closed the connection");
            }
            if (line.length() == MAX_LINE_BYTES) {
                throw new ProtocolException("a line of the response is too long");
            }
            line.append((char) next);
        }
        return line.toString().trim();
    }

    static int parseSize(String digits, int radix) throws ProtocolException {
        int size;
        try {
            size = Integer.parseInt(digits, radix);
        } catch (NumberFormatException error) {
            size = -1;
        }
        if (size < 0 || size > MAX_BLOCK_BYTES) {
            throw new ProtocolException("the response has an invalid size: " + digits);
        }
        return size;
    }

    static byte[] readBlock(InputStream input, String decimalSize) throws IOException {
        byte[] block = new byte[parseSize(decimalSize, 10)];
        new DataInputStream(input).readFully(block);
        return block;
    }
}
