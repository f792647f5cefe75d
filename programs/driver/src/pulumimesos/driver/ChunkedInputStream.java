package pulumimesos.driver;

import java.io.IOException;
import java.io.InputStream;

/** The content of an HTTP body in chunked encoding. */
final class ChunkedInputStream extends InputStream {
    private final InputStream input;
    private int remaining;
    private boolean ended;

    ChunkedInputStream(InputStream input) {
        this.input = input;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (remaining == 0 && !ended) {
            remaining = Framing.parseSize(Framing.readLine(input).split(";", 2)[0], 16);
            ended = remaining == 0;
        }
        int count = ended ? -1 : input.read(target, offset, Math.min(length, remaining));
        if (count > 0) {
            remaining -= count;
            if (remaining == 0) {
                Framing.readLine(input);
            }
        }
        return count;
    }
}
