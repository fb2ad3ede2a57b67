"""What the clients of JSONClientTests share: the stages of the test, and conditions with deadlines."""
import pathlib
import signal
import sys
import time

signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))


def eventually(what: str, condition, seconds: int = 180):
    """The first true result; an error counts as false, because the programs are starting or moving."""
    end, error = time.monotonic() + seconds, None
    while time.monotonic() < end:
        try:
            if result := condition():
                return result
        except Exception as caught:
            error = caught
        time.sleep(0.2)
    raise TimeoutError(f"{what}: not within {seconds}s; the last error was {error!r}")


def run(**checks) -> None:
    """Runs each check when the test has written its name into the file that the first argument names."""
    for name, check in checks.items():
        eventually(f"the stage {name}", lambda: pathlib.Path(sys.argv[1]).read_text() == name, 900)
        check()
        print("passed", name)
