"""The fixture, and start_node."""

import json
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.request import urlopen

import pytest
from sse_cluster_server import StartFailed, start_node


def is_up(url):
    try:
        with urlopen(f"{url}/readyz"):
            return True
    except OSError:
        return False


@pytest.mark.parametrize("sse_options", [{"node": {"name": "mine"}, "log.level": "error", "drain": {"window": "1s"}}])
def test_nested_and_dotted_options_apply(sse_node):
    with urlopen(f"{sse_node}/status") as reply:
        assert json.load(reply)["node"]["name"] == "mine"


def test_variables_of_the_application_are_ignored(monkeypatch):
    monkeypatch.setenv("AUTH", "of the application")
    with start_node() as node:
        assert is_up(node.url)
    assert not is_up(node.url)


def test_a_second_node_finds_the_events_on_disk(tmp_path):
    options = {"transport": "disk", "disk.path": tmp_path}
    with start_node(options) as node:
        urlopen(f"{node.url}/publish/news", b"hello").close()
    with start_node(options) as node, urlopen(f"{node.url}/events?channel=news&last=1") as reply:
        assert json.load(reply)["events"][0]["data"] == "hello"


def test_a_node_that_does_not_become_ready_is_an_error_with_its_log():
    with pytest.raises(StartFailed, match=r"(?s)status 78.*did you mean history\.max_events"):
        start_node({"history": {"max_event": 2}})
    with pytest.raises(StartFailed, match="not ready after 0.5 s"):
        start_node({"hosts.peers": ["127.0.0.1:1"], "cluster.start_timeout": "1m", "drain.flush": "0s"}, timeout=0.5)


def test_a_node_outlives_the_thread_that_started_it():
    with ThreadPoolExecutor() as pool:
        started = pool.submit(start_node)
    with started.result() as node:
        time.sleep(1.5)
        assert is_up(node.url)


def test_a_node_ends_when_the_process_of_the_tests_is_killed():
    script = "import os, sse_cluster_server as s; print(s.start_node().url, flush=True); os.kill(os.getpid(), 9)"
    url = subprocess.run([sys.executable, "-c", script], stdout=subprocess.PIPE, text=True).stdout.strip()
    assert url.startswith("http")
    deadline = time.monotonic() + 20
    while is_up(url):
        assert time.monotonic() < deadline
        time.sleep(0.1)
