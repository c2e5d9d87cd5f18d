package raftrig.aeron;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.UnaryOperator;

/** Answers GET with the node's JSON over HTTP/1.1, on a TCP port of the node's own address. */
final class StatusServer implements AutoCloseable {
    /** Connections, each with a thread. One more closes the oldest, so that idle ones keep nobody out. */
    private static final int MAX_CONNECTIONS = 32;
    /** Connections that the kernel takes before this does. */
    private static final int BACKLOG = 1024;
    /** Bytes of a request, at most. */
    private static final int MAX_REQUEST = 8 << 10;
    /** How long the next part of a request may take. */
    private static final int TIMEOUT_MS = 5000;

    private final ServerSocket server;
    private final UnaryOperator<String> json;

    /** json makes the answer for a path, null for one that there is not. */
    StatusServer(String host, int port, UnaryOperator<String> json) {
        this.json = json;
        try {
            server = new ServerSocket();
            server.setReuseAddress(true); // connections that linger do not count
            server.bind(new InetSocketAddress(host, port), BACKLOG);
        } catch (IOException e) {
            throw new StartException("TCP port %s: %s", Ports.endpoint(host, port), e.getMessage());
        }
        start(this::accept);
    }

    int port() {
        return server.getLocalPort();
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "status");
        thread.setDaemon(true);
        thread.start();
    }

    private void accept() {
        Queue<Socket> open = new ArrayDeque<>();
        while (!server.isClosed()) {
            try {
                Socket socket = server.accept();
                open.removeIf(Socket::isClosed);
                if (open.size() == MAX_CONNECTIONS) {
                    open.remove().close();
                }
                open.add(socket);
                start(() -> answer(socket));
            } catch (IOException e) {
                LockSupport.parkNanos(10_000_000); // closed, or there are no files left for the moment
            }
        }
    }

    private void answer(Socket socket) {
        try (socket) {
            socket.setSoTimeout(TIMEOUT_MS);
            byte[] bytes = new byte[MAX_REQUEST];
            String request = "";
            for (int n = 0; !request.contains("\r\n\r\n"); request = new String(bytes, 0, n, StandardCharsets.US_ASCII)) {
                int more = socket.getInputStream().read(bytes, n, MAX_REQUEST - n);
                if (more <= 0) {
                    return;
                }
                n += more;
            }
            socket.getOutputStream().write(answer(request).getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            // The client's, or its network's.
        }
    }

    private String answer(String request) {
        if (!request.startsWith("GET ")) {
            return response("405 Method Not Allowed", "text/plain", "expected GET\n");
        }
        // Once this is closed, what the JSON is made of may be gone.
        synchronized (this) {
            if (server.isClosed()) {
                return "";
            }
            String body = json.apply(request.split(" ", 3)[1]);
            return body == null
                ? response("404 Not Found", "text/plain", "there are /status and /writes?first=N&last=N\n")
                : response("200 OK", "application/json", body + "\n");
        }
    }

    private static String response(String status, String type, String body) {
        return String.format("HTTP/1.1 %s\r\nContent-Type: %s\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s", status,
            type, body.getBytes(StandardCharsets.UTF_8).length, body);
    }

    @Override
    public synchronized void close() {
        try {
            server.close();
        } catch (IOException e) {
            // It is of no use any more.
        }
    }
}
