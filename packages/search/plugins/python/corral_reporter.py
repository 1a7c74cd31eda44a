import json
import os

FRAMEWORKS = {
    "unittest", "doctest", "testtools", "testscenarios", "_pytest", "pluggy", "flaky",
    "pytest_asyncio", "pytest_timeout", "asyncio", "contextlib", "runpy", __name__,
    "__main__", "corral_pytest_plugin",
}
SET_UP = {"setUp", "asyncSetUp", "setUpClass", "_callSetUp", "_run_setup"}
CLEAN_UP = {
    "tearDown", "asyncTearDown", "tearDownClass", "_callTearDown", "_run_teardown",
    "doCleanups", "_run_cleanups",
}

# Removed from the environment, which the tests and their subprocesses see.
with open(os.environ.pop("CORRAL_PYTHON_REQUEST"), encoding="utf-8") as file:
    REQUEST = json.load(file)
# Opened now and unbuffered: tests replace open(), and the process may be killed.
EVENTS = os.open(REQUEST["events"], os.O_WRONLY | os.O_CREAT | os.O_APPEND)


def emit(event, _write=os.write, _dumps=json.dumps, **fields):
    _write(EVENTS, (_dumps(dict(fields, event=event)) + "\n").encode())


def emit_failure(error, traceback, kind, own_files, phase=None):
    frames = []
    while traceback is not None:
        frames.append((traceback.tb_frame, traceback.tb_lineno))
        traceback = traceback.tb_next
    failure = {"kind": kind, "message": message_of(error, set())}
    failure.update(place_of(frames, kind, own_files))
    phase = phase or phase_of(frames)
    if phase:
        failure["phase"] = phase
    emit("failure", failure=failure)


def message_of(error, seen):
    seen.add(id(error))
    try:
        text = str(error).strip()
    except Exception:
        text = ""
    name = type(error).__qualname__
    if type(error).__module__ != "builtins":
        name = "%s.%s" % (type(error).__module__, name)
    lines = ["%s: %s" % (name, text) if text else name]
    members = getattr(error, "exceptions", None)
    causes = list(members) if isinstance(members, tuple) else []
    # Also a context that "from None" hides: it tells whether an injected error is behind this one.
    for cause in causes + [error.__cause__, error.__context__]:
        if isinstance(cause, BaseException) and id(cause) not in seen:
            lines.append("caused by " + message_of(cause, seen))
    return "\n".join(lines)


def is_framework(frame):
    names = frame.f_globals
    return (
        str(names.get("__name__")).partition(".")[0] in FRAMEWORKS
        or "__unittest" in names
        or "__tracebackhide__" in names
        or "__tracebackhide__" in frame.f_code.co_varnames
    )


def place_of(frames, kind, own_files):
    places = [
        {"file": os.path.abspath(frame.f_code.co_filename), "line": line}
        for frame, line in frames
        if not is_framework(frame)
    ]
    if places and kind != "assertion":
        own_files = {os.path.abspath(file) for file in own_files if file}
        # A fixture or a base class may be in another file than the test.
        places = [place for place in places if place["file"] in own_files] or [
            place for place in places if place["file"] == places[0]["file"]
        ]
    return places[-1] if places else {}


def phase_of(frames):
    """By what the framework called, so a test that calls tearDown() itself is still in its body."""
    names = set()
    caller = frames[0][0].f_back if frames else None
    while caller is not None:
        names.add(caller.f_code.co_name)
        caller = caller.f_back
    for frame, _ in frames:
        names.add(frame.f_code.co_name)
        if not is_framework(frame):
            break
    if names & SET_UP:
        return "set-up"
    return "clean-up" if names & CLEAN_UP else None


def source_file_of(function):
    import inspect

    code = getattr(inspect.unwrap(function), "__code__", None)
    return code and code.co_filename
