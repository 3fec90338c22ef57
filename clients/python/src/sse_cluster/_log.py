import logging
import threading

logger = logging.getLogger("sse_cluster")
logger.addHandler(logging.NullHandler())

_logging_threads: set[int] = set()


def log(level: int, message: str, *args: object) -> None:
    """Logs unless called from a handler of this log: a handler that publishes its records would recurse forever."""
    thread = threading.get_ident()
    if thread in _logging_threads:
        return
    try:
        _logging_threads.add(thread)
        logger.log(level, message, *args, stacklevel=2)
    finally:
        _logging_threads.discard(thread)
