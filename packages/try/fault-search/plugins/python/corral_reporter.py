"""Reads Corral's request, and writes the events that src/runners/python/session.ts reads.

The unittest driver and the pytest plug-in share this module. All files in this directory must run
on Python 3.6 and later.
"""
import json
import os
import signal
import sys
import threading
import time
import types

from corral_failures import describe_failure

# Hides this module's frames from the tracebacks that unittest prints.
__unittest = True

HOLD_POLL_SECONDS = 0.02
HOLD_MAX_SECONDS = 60

# Save the real functions, because tests may mock them. Store them in an object, because freezegun
# would also replace them in module-level variables.
real = types.SimpleNamespace(
    access=os.access, dumps=json.dumps, monotonic=time.monotonic, setitimer=signal.setitimer,
    sleep=time.sleep, time=time.time, write=os.write,
)

# The variable is removed so that the tests and their subprocesses do not see it.
with open(os.environ.pop("CORRAL_PYTHON_REQUEST"), encoding="utf-8") as request_file:
    REQUEST = json.load(request_file)
HOLD_FILE = os.environ.get(REQUEST["holdFileVariable"])
# Open the file now, because tests may mock open(). Writes are unbuffered, so no event is lost if
# the process is killed.
EVENTS_FD = os.open(REQUEST["events"], os.O_WRONLY | os.O_CREAT | os.O_APPEND)

state = types.SimpleNamespace(phase=None, cancel_timeout=None)


def emit(event, **fields):
    real.write(EVENTS_FD, (real.dumps(dict(fields, event=event)) + "\n").encode())


def now_ms():
    return int(real.time() * 1000)


def start_attempt():
    state.phase = "set-up"
    emit("start", at=now_ms())


def enter_phase(phase, is_after_hold=False):
    if phase != state.phase:
        state.phase = phase
        emit("phase", phase=phase, at=now_ms(), isAfterHold=is_after_hold)


def report_failure(failure, at=None):
    failure["at"] = at or now_ms()
    if state.phase in ("set-up", "clean-up"):
        failure["phase"] = state.phase
    emit("failure", failure=failure)


def report_finished():
    """Flushes the output and emits "finished", after which Corral may kill the process."""
    for stream in (sys.stdout, sys.stderr):
        try:
            stream.flush()
        except Exception:
            pass  # A test has closed or replaced the stream.
    emit("finished")


def report_thread_errors():
    """Reports each uncaught exception of a thread at once, because the test may hang afterwards.

    This wraps Thread.run(), because pytest replaces threading.excepthook and Python 3.7 lacks it.
    """
    start = threading.Thread.start

    def start_and_observe(thread):
        run = thread.run

        def run_and_report():
            try:
                run()
            except Exception as error:
                failure = describe_failure(error, error.__traceback__)
                failure["at"] = now_ms()
                emit("thread-error", failure=failure)
                raise
            finally:
                # Breaks the reference cycle between the thread and this function.
                vars(thread).pop("run", None)

        thread.run = run_and_report
        return start(thread)

    threading.Thread.start = start_and_observe


def hold_before_clean_up(loop=None):
    """Delays the cleanup until Corral deletes HOLD_FILE. Keeps running `loop`, if one is given."""
    if is_held():
        # Suspend the test's timeout during the wait. fixtures.Timeout uses the alarm timer, which
        # is stopped here. pytest-timeout may use a thread instead, which has to be canceled.
        timer = real.setitimer(signal.ITIMER_REAL, 0)
        if state.cancel_timeout and not timer[0]:
            state.cancel_timeout()
        deadline = real.monotonic() + HOLD_MAX_SECONDS
        while is_held() and real.monotonic() < deadline:
            sleep(HOLD_POLL_SECONDS, loop)
        real.setitimer(signal.ITIMER_REAL, *timer)
    enter_phase("clean-up", is_after_hold=True)


def is_held():
    return bool(HOLD_FILE) and real.access(HOLD_FILE, os.F_OK)


def sleep(seconds, loop):
    if loop is not None and not loop.is_running():
        stop = loop.call_later(seconds, loop.stop)
        loop.run_forever()
        stop.cancel()
    elif str(getattr(time.sleep, "__module__", "")).startswith(("eventlet", "gevent")):
        # Use the monkey-patched sleep(), because only that lets other green threads run.
        time.sleep(seconds)
    else:
        real.sleep(seconds)


def find_event_loop(values):
    """Searches the values for an open asyncio loop, including the loop of an asyncio.Runner."""
    asyncio = sys.modules.get("asyncio")
    for value in list(values) if asyncio else ():
        loop = getattr(value, "_loop", None) if type(value).__name__ == "Runner" else value
        # Unlike isinstance(), issubclass() rejects mocks and does not evaluate lazy proxies.
        if issubclass(type(loop), asyncio.AbstractEventLoop) and not loop.is_closed():
            return loop
    return None
