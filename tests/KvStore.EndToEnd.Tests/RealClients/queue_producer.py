"""The producer's loop of the Python job queues. JobQueue.cs describes the output."""
import collections
import os
import select
import sys

WINDOW, PATIENCE = 20, 120


def say(line):
    """Writes a line past sys.stdout, which Celery redirects to its log."""
    os.write(1, f"{line}\n".encode())


def produce(add, result):
    """Adds jobs until the standard input is closed, and checks the result of each."""
    pending = collections.deque()

    def finish():
        n, job = pending.popleft()
        try:
            value = result(job)
            say(f"finished {n}" if value == n * n else f"wrong job {n} returned {value!r}")
        except Exception as error:
            say(f"error {error!r}")

    n = 0
    while not select.select([sys.stdin], [], [], 0)[0]:
        try:
            pending.append((n, add(n)))
            say(f"added {n}")
        except Exception as error:
            say(f"error {error!r}")
        n += 1
        if len(pending) > WINDOW:
            finish()
    while pending:
        finish()
