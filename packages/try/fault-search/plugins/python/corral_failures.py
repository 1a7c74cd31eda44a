"""Converts an exception to the `TestFailure` type that src/runners/runner.ts defines."""
import inspect
import os
import re

START_DIRECTORY = os.getcwd()
STANDARD_LIBRARY = os.path.join(os.path.dirname(inspect.getfile(inspect)), "")
TEST_FRAMEWORKS = {
    "unittest", "doctest", "mock", "testtools", "testscenarios", "fixtures", "_pytest", "pluggy",
    "flaky", "pytest_asyncio", "pytest_timeout", "runpy", "__main__", "corral_pytest_plugin",
}
# These modules only pass control to a test, so they are never reported as a failure's location.
CONTROL_FLOW_MODULES = {"asyncio", "contextlib", "threading"}
# Matches a directory, package or module that holds tests or their helpers.
TEST_CODE_NAME = re.compile(r"_?(tests?|testing|conftest|test_?utils?|tests?_\w+|\w+_tests?)$")
# These exceptions of unittest, testtools and pytest end a test without failing it.
NON_FAILURES = {"SkipTest", "TestSkipped", "_ExpectedFailure", "_ShouldStop", "Skipped", "XFailed"}
# The standard library raises these exceptions to report that another process has failed.
RELAYED_ERRORS = {"CalledProcessError", "ConnectionError", "HTTPException", "URLError"}

# The source files of the single test that this process runs.
test_files = set()


def register_test(function, module_file):
    """Records the files of a test. There are two if the test is inherited from another module."""
    code = getattr(inspect.unwrap(function), "__code__", None)
    files = (code and code.co_filename, module_file)
    test_files.update(os.path.abspath(file) for file in files if file)


def is_failure(error):
    return not class_names(error) & NON_FAILURES


def describe_failure(error, traceback, assertion_type=AssertionError):
    failure = {"message": format_message(error, set())}
    frames = list_frames(traceback)
    # For an exception group, use the first exception in it.
    while list_members(error):
        error = list_members(error)[0]
        frames += list_frames(error.__traceback__)
    failure.update(find_location(frames))
    user_frames = [frame for frame, _ in frames if not is_framework(frame)]
    if not class_names(error) & RELAYED_ERRORS:
        user_frames = [frame for frame in user_frames if not is_standard_library(frame)]
    is_from_application = bool(user_frames) and not is_test_code(user_frames[-1])
    failure["kind"] = classify(error, assertion_type)
    if failure["kind"] == "assertion" and is_from_application:
        # A failed `assert` in the application counts as an error, not as a test assertion. The
        # exception is an assertion helper, which is a function that calls the test framework or has
        # "assert" in its name.
        innermost = frames[-1][0]
        if not is_framework(innermost) and "assert" not in innermost.f_code.co_name.lower():
            failure["kind"] = "error"
    if failure["kind"] == "error" and user_frames:
        failure["origin"] = "application" if is_from_application else "test"
    return failure


def classify(error, assertion_type):
    names = class_names(error)
    if type(error).__module__ == "fixtures._fixtures.timeout":
        return "timeout"
    # pytest.fail() raises this exception, and pytest-timeout calls pytest.fail().
    if names >= {"Failed", "OutcomeException"}:
        return "timeout" if str(error).startswith(("Timeout >", "Timeout (>")) else "assertion"
    is_check = isinstance(error, (AssertionError, assertion_type))
    return "assertion" if is_check or names & {"DocTestFailure", "_UnexpectedSuccess"} else "error"


def class_names(error):
    """Returns the names of the error's classes. Importing a framework's classes could fail."""
    return {cls.__name__ for cls in type(error).__mro__}


def list_members(error):
    """Returns the members of an ExceptionGroup, or of the MultipleExceptions of testtools."""
    if "MultipleExceptions" in class_names(error):
        members = tuple(info[1] for info in error.args if isinstance(info, tuple))
    else:
        members = getattr(error, "exceptions", None)
    if not isinstance(members, tuple):
        return []
    return [member for member in members if isinstance(member, BaseException)]


def format_message(error, visited):
    visited.add(id(error))
    # Include `__context__` even if `raise ... from None` hides it, because it may be the injected
    # error.
    causes = list_members(error) + [error.__cause__, error.__context__]
    # Omit the text of MultipleExceptions and SetupError, because it contains captured logs.
    has_logs = "MultipleExceptions" in class_names(error) or is_fixture_setup_error(error)
    messages = [] if has_logs else [format_exception(error)]
    for cause in causes:
        if cause is not None and id(cause) not in visited:
            messages.append(format_message(cause, visited))
    return "\ncaused by ".join(filter(None, messages))


def is_fixture_setup_error(error):
    return (type(error).__module__, type(error).__name__) == ("fixtures.fixture", "SetupError")


def format_exception(error):
    try:
        text = str(error).strip()
    except Exception:
        text = ""
    name = type(error).__qualname__
    if type(error).__module__ != "builtins":
        name = "%s.%s" % (type(error).__module__, name)
    return "%s: %s" % (name, text) if text else name


def list_frames(traceback):
    """Returns pairs of a frame and its line number, the outermost first."""
    frames = []
    while traceback is not None:
        frames.append((traceback.tb_frame, traceback.tb_lineno))
        traceback = traceback.tb_next
    return frames


def find_location(frames):
    locations = [
        {"file": frame_file(frame), "line": line}
        for frame, line in frames
        if not is_framework(frame) and module_path(frame)[0] not in CONTROL_FLOW_MODULES
    ]
    # Prefer a location in the test's own file. If there is none, as when a fixture in another file
    # fails, use the first file that the framework called into.
    candidates = [location for location in locations if location["file"] in test_files] or [
        location for location in locations if location["file"] == locations[0]["file"]
    ]
    return candidates[-1] if candidates else {}


def is_framework(frame):
    return (
        module_path(frame)[0] in TEST_FRAMEWORKS
        or "__unittest" in frame.f_globals
        or "__tracebackhide__" in frame.f_globals
        or "__tracebackhide__" in frame.f_code.co_varnames
    )


def is_standard_library(frame):
    file = frame.f_code.co_filename
    is_installed = "site-packages" in file or "dist-packages" in file
    return file.startswith((STANDARD_LIBRARY, "<frozen ")) and not is_installed


def is_test_code(frame):
    file = frame_file(frame)
    names = module_path(frame)
    if file.startswith(os.path.join(START_DIRECTORY, "")):
        names += os.path.dirname(file[len(START_DIRECTORY):]).split(os.sep)
    return file in test_files or any(map(TEST_CODE_NAME.match, names))


def frame_file(frame):
    return os.path.abspath(frame.f_code.co_filename)


def module_path(frame):
    return str(frame.f_globals.get("__name__")).split(".")
