import json
import secrets
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from sse_cluster import Client

NO = {"detail": "no"}


class Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        node = self.server
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        node.deadlines.append(int(self.headers["publish-deadline"]) / 1000)
        status, response = node.fault(len(node.deadlines) - 1, body) or (200, self.apply(body))
        self.send_response_only(status)
        for name, value in node.headers().items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(json.dumps(response).encode())

    do_DELETE = do_POST

    def apply(self, body):
        if self.command == "DELETE":
            return self.store({"data": "removed"})
        return {"results": [self.store(json.loads(line)) for line in body.splitlines()]}

    def store(self, event):
        if status := self.server.line_fault(event["data"]) if event else 400:
            return {"status": status, **NO}
        self.server.stored.append(event["data"])
        return {"id": str(len(self.server.stored))}


@pytest.fixture
def node():
    """`fault(number, body)` may return a status and a body. `line_fault(data)` may return a status."""
    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.url = f"http://127.0.0.1:{server.server_port}"
        server.stored, server.deadlines = [], []
        server.headers = dict
        server.fault = server.line_fault = lambda *_: None
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def client(sse_node):
    with Client(sse_node) as made:
        yield made


@pytest.fixture
def channel():
    return secrets.token_hex(8)
