DEFAULT_BYTES_PER_SECOND = 32_000
MIN_BYTES_PER_SECOND = 1_000
MIN_MEASURED_BYTES = 8_000  # the duration of a smaller request says little about the link


class UploadSpeed:
    """Estimates how long a request body takes to reach a node.

    Socket buffers and proxies accept a body long before the node has it, so a slow upload looks like silence. A request
    therefore gets the estimated time in addition to its timeout.
    """

    def __init__(self) -> None:
        self._bytes_per_second: float = DEFAULT_BYTES_PER_SECOND

    def seconds_for(self, size: int, timeouts: int) -> float:
        """`timeouts` is how many attempts to send this body have timed out. Each one quadruples the result."""
        slowdown: int = 4 ** min(timeouts, 3) if size >= MIN_MEASURED_BYTES else 1
        return size / max(self._bytes_per_second / slowdown, MIN_BYTES_PER_SECOND)

    def record(self, size: int, seconds: float) -> None:
        """Records that a body of `size` bytes took `seconds`. As a margin, the estimate assumes half that speed."""
        if size >= MIN_MEASURED_BYTES:
            self._bytes_per_second = min(size / max(2 * seconds, 0.001), DEFAULT_BYTES_PER_SECOND)
