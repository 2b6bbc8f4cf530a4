import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Paths;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FSDataInputStream;
import org.apache.hadoop.fs.FSDataOutputStream;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.DistributedFileSystem;

/**
 * Writes a dataset, prints LOADED, and waits for the file "start". Its clients then read or write whole files, and print
 * FINISHED for each, with its start and end in nanoseconds of the monotonic clock. When the file "refresh" appears, it makes
 * the NameNode read its list of excluded hosts.
 *
 * <p>Arguments: none, read or write; files; bytes of each; clients; written files that are kept; seconds; "closed",
 * or the file with the requests of an open load, which must exist at the start.
 */
public class HdfsClient {
    private static final AtomicInteger numbers = new AtomicInteger();
    private static final ConcurrentLinkedQueue<Path> written = new ConcurrentLinkedQueue<>();
    private static FileSystem fileSystem;

    public static void main(String[] arguments) throws Exception {
        String load = arguments[0];
        int files = Integer.parseInt(arguments[1]);
        int sizeBytes = Integer.parseInt(arguments[2]);
        int clients = load.equals("none") ? 0 : Integer.parseInt(arguments[3]);
        boolean isOpen = !arguments[6].equals("closed");
        int keptWrites = isOpen ? Integer.MAX_VALUE : Integer.parseInt(arguments[4]);
        byte[] data = new byte[sizeBytes];
        fileSystem = FileSystem.get(new Configuration());
        new ForkJoinPool(8)
            .submit(() -> IntStream.range(0, files).parallel().forEach(number -> write(new Path("/f" + number), data)))
            .get();
        System.out.println("LOADED");
        while (!new File("start").exists()) {
            Thread.sleep(50);
        }
        long endMillis = System.currentTimeMillis() + 1000L * Integer.parseInt(arguments[5]);
        IntConsumer request = fileToRead -> {
            long startNanos = System.nanoTime();
            try {
                if (load.equals("read")) {
                    read(new Path("/f" + fileToRead), sizeBytes);
                } else {
                    replaceOldest(data, keptWrites);
                }
                System.out.println("FINISHED " + startNanos + " " + System.nanoTime());
            } catch (IOException | UncheckedIOException error) {
                System.out.println("failed: " + error);
            }
        };
        if (isOpen) {
            long startNanos = System.nanoTime();
            List<String> lines = Files.readAllLines(Paths.get(arguments[6]));
            new Thread(() -> runOpenLoad(request, lines.subList(1, lines.size()), startNanos)).start();
        } else {
            for (int client = 0; client < clients; client++) {
                Random random = new Random(client);
                new Thread(() -> {
                    while (System.currentTimeMillis() < endMillis) {
                        request.accept(random.nextInt(files));
                    }
                }).start();
            }
        }
        while (System.currentTimeMillis() < endMillis) {
            if (new File("refresh").delete()) {
                ((DistributedFileSystem) fileSystem).refreshNodes();
            }
            Thread.sleep(100);
        }
    }

    private static void runOpenLoad(IntConsumer request, List<String> rows, long startNanos) {
        for (String row : rows) {
            String[] cells = row.split(",");
            LockSupport.parkNanos(startNanos + (long) (1e9 * Double.parseDouble(cells[0])) - System.nanoTime());
            int fileToRead = Integer.parseInt(cells[1]);
            new Thread(() -> request.accept(fileToRead)).start();
        }
    }

    private static void read(Path path, int sizeBytes) throws IOException {
        try (FSDataInputStream input = fileSystem.open(path)) {
            input.readFully(new byte[sizeBytes]);
        }
    }

    private static void write(Path path, byte[] data) {
        try (FSDataOutputStream output = fileSystem.create(path)) {
            output.write(data);
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
    }

    private static void replaceOldest(byte[] data, int keptWrites) throws IOException {
        Path path = new Path("/w" + numbers.getAndIncrement());
        write(path, data);
        written.add(path);
        if (written.size() > keptWrites) {
            fileSystem.delete(written.poll(), false);
        }
    }
}
