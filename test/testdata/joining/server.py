#!/usr/bin/env python3
"""A primary with backups, which has no leader before POST /init, and no backup before POST /join.

Its address is in the environment, and its state in the working directory.
With arguments, it is its own command-line tool: server.py HOST:PORT PATH BODY.
"""
import http.client, http.server, json, os, socketserver, sys, threading


def post(addr, path, body):
    connection = http.client.HTTPConnection(addr, timeout=5)
    connection.request("POST", path, body)
    return connection.getresponse().status


def change(path, body):
    if path == "/init" and not state["primary"]:
        state["primary"] = ADDR
    elif path == "/copy":
        state.update(json.loads(body))
    elif state["primary"] != ADDR:
        return 503
    elif path == "/join" and body not in state["backups"]:
        state["backups"].append(body)
    elif path.startswith("/kv/"):
        state[path] = body
    else:
        return 409
    with open("state.new", "w") as f:
        json.dump(state, f)
    os.replace("state.new", "state")
    replicate()
    return 204


def replicate():
    for backup in state["backups"] if state["primary"] == ADDR else []:
        try:
            post(backup, "/copy", json.dumps(state))
        except (OSError, http.client.HTTPException):
            pass  # the next copy is complete too


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def reply(self, status, body=""):
        self.wfile.write(f"HTTP/1.1 {status} -\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    def do_GET(self):
        if self.path == "/status":
            self.reply(200, state["primary"])
        elif self.path.endswith("?primary") and state["primary"] != ADDR:
            self.reply(503)
        else:
            value = state.get(self.path.removesuffix("?primary"), "")
            self.reply(200 if value else 404, value)

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        with lock:
            status = change(self.path, body)
        self.reply(status)


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address, daemon_threads, request_queue_size = True, True, 256

    def service_actions(self):
        with lock:
            replicate()

    def handle_error(self, request, address):
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, address)


if sys.argv[1:]:
    sys.exit(post(*sys.argv[1:]) != 204)
HOST, PORT = os.environ["KV_HOST"], os.environ["KV_PORT"]
ADDR = f"{HOST}:{PORT}"
lock = threading.Lock()
state = {"primary": "", "backups": []}
if os.path.exists("state"):
    with open("state") as f:
        state = json.load(f)
print("resumed" if state["primary"] else "new", "in", os.getcwd(), flush=True)
Server((HOST, int(PORT)), Handler).serve_forever()
