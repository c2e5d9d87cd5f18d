package raftrig.gateway;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A node's directory, locked until it is closed. It holds a lock file, identity.json, and the library's folder. */
public final class DataDir implements Closeable {
    static final String LIBRARY = "raft";
    private static final Pattern IDENTITY = Pattern.compile("\\{\"product\":\"(\\w+)\",\"node\":(\\d+),\"peers\":\"(\\S+)\"}\n");

    private final FileChannel lock;

    /** Writes the content of a file. */
    public interface Content {
        void writeTo(OutputStream out) throws IOException;
    }

    /** Refuses a directory that is in use, or that belongs to another node, because it would bring that node's votes. */
    DataDir(Node node) throws IOException {
        Path home = node.home();
        FileChannel opened = null;
        try {
            create(home);
            if (node.durable() == Node.Durable.MEMORY && Files.exists(node.directory()) && !Files.exists(home.resolve("lock"))) {
                throw new IOException("holds other files, which --durable memory would erase: choose another --memory");
            }
            opened = FileChannel.open(home.resolve("lock"), CREATE, WRITE);
            if (opened.tryLock() == null) {
                throw new IOException("in use by another process: stop it or choose another directory");
            }
            claim(node, home.resolve("identity.json"));
            if (node.durable() == Node.Durable.MEMORY) {
                delete(node.directory());
            }
            create(node.directory());
            if (node.durable() == Node.Durable.SYNCED) {
                syncTree(node.directory()); // an earlier process may only have written it
            }
        } catch (IOException e) {
            if (opened != null) {
                opened.close();
            }
            throw new IOException("data directory " + home + ": " + Server.describe(e));
        }
        lock = opened;
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }

    private static void claim(Node node, Path file) throws IOException {
        if (node.durable() == Node.Durable.MEMORY) {
            if (Files.exists(file)) {
                throw new IOException("holds a node's durable data, which --durable memory would erase: choose another --memory");
            }
            return;
        }
        String own = "{\"product\":\"" + node.product() + "\",\"node\":" + node.id() + ",\"peers\":\"" + node.clusterName() + "\"}\n";
        if (!Files.exists(file)) {
            writeSynced(file, out -> out.write(own.getBytes(StandardCharsets.UTF_8)));
            return;
        }
        String found = Files.size(file) > 1 << 16 ? "" : Files.readString(file, StandardCharsets.ISO_8859_1);
        if (!found.equals(own)) {
            throw new IOException("belongs to " + owner(found) + ", this is " + owner(own) + ": choose another directory or remove this one");
        }
    }

    private static String owner(String identity) {
        Matcher m = IDENTITY.matcher(identity);
        return m.matches() ? m.group(1) + " node " + m.group(2) + " of " + m.group(3) : "another product, or identity.json is damaged";
    }

    /** Makes a file appear with its whole content or not at all. It is synced in pieces, and is on the disk when this returns. */
    public static void writeSynced(Path file, Content content) throws IOException {
        Path partial = file.resolveSibling(file.getFileName() + ".new");
        try (FileChannel channel = FileChannel.open(partial, CREATE, WRITE, TRUNCATE_EXISTING)) {
            content.writeTo(new SyncingStream(Channels.newOutputStream(channel), () -> channel.force(false)));
            channel.force(true);
        } catch (IOException e) {
            Files.deleteIfExists(partial); // a full disk needs the space
            throw e;
        }
        Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
        sync(file.getParent());
    }

    /** Creates a directory and its parents, and syncs each into its parent: synced files are lost with an unsynced directory. */
    public static void create(Path dir) throws IOException {
        if (!Files.isDirectory(dir.getParent())) {
            create(dir.getParent());
        }
        Files.createDirectories(dir);
        try {
            sync(dir.getParent());
        } catch (AccessDeniedException e) {
            // The directory's owner has created it for us.
        }
    }

    /** Syncs a file, or the names in a directory. */
    public static void sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path, READ)) {
            channel.force(true);
        }
    }

    /** Syncs a directory and everything in it. */
    public static void syncTree(Path dir) throws IOException {
        for (Path path : deepestFirst(dir)) {
            sync(path);
        }
    }

    /** Deletes a directory and everything in it, if it exists. */
    public static void delete(Path dir) throws IOException {
        for (Path path : deepestFirst(dir)) {
            Files.delete(path);
        }
    }

    private static List<Path> deepestFirst(Path dir) throws IOException {
        try (Stream<Path> all = Files.exists(dir) ? Files.walk(dir) : Stream.empty()) {
            return all.sorted(Comparator.reverseOrder()).toList();
        }
    }
}
