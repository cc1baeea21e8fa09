"""Code that the Python checks share. The environment variable REDIS_ADDRESSES lists the servers as host:port,..."""
import contextlib
import os
import subprocess
import sys
import time
import uuid

URLS = [f"redis://{address}" for address in os.environ["REDIS_ADDRESSES"].split(",")]


def unique(prefix):
    """Returns a name that no earlier run has used."""
    return f"{prefix}-{uuid.uuid4()}"


def expect(actual, expected):
    if actual != expected:
        raise AssertionError(f"Expected {expected!r}, but got {actual!r}.")


def until(description, condition, seconds=120):
    """Waits until the condition holds, and fails if the condition still does not hold after the given time."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"Timed out while waiting until {description}.")
        time.sleep(0.1)


@contextlib.contextmanager
def workers(argument_lists):
    """Runs one Python process for each list of arguments, and stops the processes at the end of the block."""
    directory = os.path.dirname(os.path.abspath(__file__))
    processes = [subprocess.Popen([sys.executable, *arguments], cwd=directory) for arguments in argument_lists]
    try:
        yield
        expect([process.poll() for process in processes], [None] * len(processes))
    finally:
        for process in processes:
            process.terminate()
        for process in processes:
            try:
                process.wait(30)
            except subprocess.TimeoutExpired:
                process.kill()
