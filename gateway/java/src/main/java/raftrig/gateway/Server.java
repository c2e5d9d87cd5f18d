package raftrig.gateway;

import java.io.IOException;
import java.lang.ref.Reference;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.FileSystemException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

/** The main program of a node. It runs until SIGTERM or SIGINT, and exits with 0, 1 (failure) or 2 (usage). */
public final class Server {
    private static final long DRAIN_MS = 2000;
    /** With DRAIN_MS, shorter than the ten seconds after which a stop kills. */
    private static final long CLOSE_MS = 6000;

    private interface Task {
        void run() throws Exception;
    }

    private Server() {}

    public static void main(Library library, String[] args) {
        Thread.setDefaultUncaughtExceptionHandler((thread, e) -> {
            if (e instanceof Error) {
                exit(library.product(), 1, "thread " + thread.getName() + ": " + e);
            }
            e.printStackTrace();
        });
        try {
            start(library, List.of(args));
        } catch (UsageException e) {
            exit(library.product(), 2, e.getMessage());
        } catch (Exception e) {
            exit(library.product(), 1, describe(e));
        }
    }

    private static void start(Library library, List<String> args) throws Exception {
        if (args.contains("--version") || args.contains("-version")) {
            System.out.println(Build.version(library) + ", program " + Build.parts(library).get("program"));
            return;
        }
        Flags flags = new Flags();
        Node node;
        try {
            node = new Node(library, flags, args);
        } catch (UsageException e) {
            if (!args.contains("--help") && !args.contains("-help")) {
                throw e;
            }
            System.out.print("usage: " + library.product() + "-server --id N --addr HOST --port PORT --peers HOST:PORT,... [flags]\n" + flags.help());
            return;
        }
        System.setProperty("org.slf4j.simpleLogger.defaultLogLevel", node.logLevel());
        System.setProperty("org.slf4j.simpleLogger.showDateTime", "true");
        System.setProperty("org.slf4j.simpleLogger.dateTimeFormat", "yyyy-MM-dd'T'HH:mm:ss.SSSXXX");
        node.setting("jvm", Build.jvmOptions());
        serve(library, node);
    }

    private static void serve(Library library, Node node) throws Exception {
        DataDir dir = library instanceof NullServer ? null : new DataDir(node);
        listen(node.clientAddress()).close(); // fails before the library starts, and refuses clients until it has
        Replica replica = library.start(node);
        checkMembers(node, replica.members());
        String log = (node.durable() == Node.Durable.MEMORY ? "in memory" : "on disk, " + node.durable().name().toLowerCase(Locale.ROOT))
            + " (" + library.logStore(node) + ")";
        Calls calls = new Calls(node, replica, Build.version(library), log, Build.parts(library));
        FrontEnd front = new FrontEnd(node, replica, listen(node.clientAddress()), calls);
        Thread serving = vital(node, "front end", front::run);
        vital(node, "JIT log", () -> Compilation.watch(node.store()));
        if (node.snapshotEntries() > 0) {
            vital(node, "snapshots", () -> takeSnapshots(node, replica));
        }
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            stop(node, front, serving, replica);
            Reference.reachabilityFence(dir); // collecting it would release the lock
        }, "stop"));
        System.out.println(node.product() + "-server: node " + node.id() + " of " + node.peers().size() + " ready on port "
            + node.clientAddress().getPort() + ", raft on " + node.self() + ", " + Build.version(library) + ", log " + log);
        Thread.currentThread().join();
    }

    /** Opens a listening socket, or says in one line why it cannot. An adapter may use it to check the Raft port first. */
    public static ServerSocketChannel listen(InetSocketAddress address) throws IOException {
        ServerSocketChannel listener = ServerSocketChannel.open();
        try {
            return listener.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(address, 4096);
        } catch (IOException e) {
            listener.close();
            throw new IOException("listen " + address.getHostString() + ":" + address.getPort() + ": " + e.getMessage()
                + ": choose a free port and an address of this host");
        }
    }

    private static void checkMembers(Node node, Members members) throws IOException {
        if (!node.peers().keySet().containsAll(members.voters()) || !node.peers().keySet().containsAll(members.learners())) {
            throw new IOException("data directory " + node.home() + ": the cluster has a member that is not in --peers:"
                + " start with its spares (SPARES), or remove the directory");
        }
    }

    private static void takeSnapshots(Node node, Replica replica) throws InterruptedException {
        // Nodes take turns, because snapshots on a majority's disks at once would delay every commit.
        long voters = node.founders().size();
        long turn = voters - (node.id() - 1) % voters;
        for (String logged = "";; Thread.sleep(100)) {
            node.store().awaitSnapshotDue(Math.max(1, node.snapshotEntries() * turn / voters), node.logBytes() * turn / voters);
            turn = voters;
            try {
                replica.snapshot().toCompletableFuture().get();
                logged = "";
            } catch (ExecutionException | RuntimeException e) {
                if (!describe(e).equals(logged)) {
                    logged = describe(e);
                    System.err.println(node.product() + "-server: no snapshot was taken: " + logged);
                }
            }
        }
    }

    private static void stop(Node node, FrontEnd front, Thread serving, Replica replica) {
        try {
            front.stop();
            serving.join(DRAIN_MS);
            Thread closing = vital(node, "stopping the library", replica::close);
            closing.join(CLOSE_MS);
            if (closing.isAlive()) {
                node.fail("the library did not stop within " + CLOSE_MS / 1000 + " s", null);
            }
        } catch (InterruptedException e) {
            node.fail("stopping", e);
        }
        Runtime.getRuntime().halt(0); // the JVM's own status after a signal would be 143 or 130
    }

    /** Starts a thread whose failure ends the process. */
    private static Thread vital(Node node, String name, Task task) {
        Thread thread = daemon(name, () -> {
            try {
                task.run();
            } catch (Exception e) {
                node.fail(name, e);
            }
        });
        thread.start();
        return thread;
    }

    /** Returns a daemon thread that has not been started. */
    public static Thread daemon(String name, Runnable task) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }

    static synchronized void exit(String product, int status, String message) {
        System.err.println(product + "-server: " + message.replaceAll("\\s+", " "));
        Runtime.getRuntime().halt(status);
    }

    /** Describes an exception and its causes in one line. */
    public static String describe(Throwable e) {
        StringBuilder text = new StringBuilder();
        for (int depth = 0; e != null && depth < 8; e = e.getCause(), depth++) {
            boolean wrapper = e.getCause() != null && (e instanceof ExecutionException || e instanceof CompletionException);
            boolean unexplained = e.getMessage() == null || e instanceof FileSystemException f && f.getReason() == null;
            String part = unexplained ? e.toString() : e.getMessage();
            if (!wrapper && text.indexOf(part) < 0) {
                text.append(text.isEmpty() ? "" : ": ").append(part);
            }
        }
        return text.toString().replace('\n', ' ');
    }
}
