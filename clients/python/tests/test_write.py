"""The behavior of `write` that the scenarios shared with JavaScript cannot observe."""

import json

from sse_cluster import Client


def test_an_open_run_is_retried_often_enough_to_find_an_upgraded_node_behind_a_load_balancer(node, caplog):
    class Balancer(node.RequestHandlerClass):
        def do_PUT(self):
            body = self.rfile.read(int(self.headers["content-length"]))
            is_upgraded = len(caplog.records) >= 5
            status, response = 200, {"bytes": int(is_upgraded), "events": 1, "id": "1"}
            if body and not is_upgraded:
                status, response = 400, {"detail": "end: expected true or false"}
            self.send_response_only(status)
            self.end_headers()
            self.wfile.write(json.dumps(response).encode())

    node.RequestHandlerClass = Balancer
    Client(node.url).write("c", ["a"], window=0, retry_timeout=600)
    delays = [float(record.getMessage().split()[-2]) for record in caplog.records]
    assert len(delays) >= 5
    assert max(delays) <= 0.5
