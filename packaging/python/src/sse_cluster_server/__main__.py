"""The sse-cluster command. The executable replaces this process, so it gets the signals and sets the exit status."""

import os
import signal
import sys

from ._program import NoBuild, find_program


def main() -> None:
    try:
        program = find_program()
    except NoBuild as error:
        sys.exit(str(error))
    os.environ.pop("SSE_BINARY", None)  # it may point to this command
    # Python ignores these, and the program would inherit that.
    for ignored in (signal.SIGPIPE, signal.SIGXFSZ):
        signal.signal(ignored, signal.SIG_DFL)
    try:
        os.execvp(program, [program, *sys.argv[1:]])
    except OSError as error:
        sys.exit(f"sse-cluster: {program}: {error.strerror}")


if __name__ == "__main__":
    main()
