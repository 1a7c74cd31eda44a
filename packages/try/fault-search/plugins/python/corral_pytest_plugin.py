"""The pytest plug-in that lists the tests or runs one of them.

The user's arguments stay unchanged, so pytest finds the same root directory, configuration and
conftest.py files.
"""
import inspect
import os
import sys
import unittest

import pytest

from corral_failures import describe_failure, register_test
from corral_reporter import (
    REQUEST, emit, enter_phase, find_event_loop, hold_before_clean_up, now_ms, report_failure,
    report_finished, report_thread_errors, start_attempt, state,
)
from corral_test_case import instrument_test_case

SELECTOR = REQUEST.get("selector")
CWD = os.getcwd()
OPTIONS_THAT_RUN_NO_TESTS = (
    "collectonly", "setuponly", "setupplan", "showfixtures", "show_fixtures_per_test",
)
# The options of pytest and of common plug-ins that write reports or snapshots.
OUTPUT_OPTIONS = (
    "xmlpath", "htmlpath", "json_report", "report_log", "resultlog", "allure_report_dir", "ctrf",
    "cucumber_json_path", "benchmark_json", "benchmark_save", "benchmark_autosave", "cacheclear",
    "store_durations", "testmon", "update_snapshots", "snapshot_update", "force_regen", "regen_all",
    "inline_snapshot",
)
CACHE_PLUGINS = (
    "lfplugin", "lfplugin-collwrapper", "lfplugin-collskip", "nfplugin", "stepwiseplugin",
)
# Maps the id() of each pytest item to the file and name that identify it. They are recorded early,
# because other plug-ins may rename the item.
selectors = {}
attempt = {}


def remove_plugin_from_python_path():
    directory = os.path.dirname(os.path.abspath(__file__))
    sys.path[:] = [entry for entry in sys.path if entry != directory]
    entries = os.environ.pop("PYTHONPATH", directory).split(os.pathsep)
    user_entries = [entry for entry in entries if entry != directory]
    if user_entries:
        os.environ["PYTHONPATH"] = os.pathsep.join(user_entries)


remove_plugin_from_python_path()
report_thread_errors()


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_load_initial_conftests(early_config):
    # Disables pytest-cov, because a single test cannot reach a coverage threshold.
    early_config.known_args_namespace.cov_source = []
    # pytest runs cleanups in reverse order, so this one runs after those of all other plug-ins.
    early_config.add_cleanup(report_finished)
    yield


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_cmdline_main(config):
    option = config.option
    if any(getattr(option, name, False) for name in OPTIONS_THAT_RUN_NO_TESTS):
        emit("listing-error", reason="with these options, pytest runs no tests")
    if hasattr(option, "numprocesses"):
        vars(option).update(numprocesses=0, dist="no", distload=False, tx=[], looponfail=False)
    if option.basetemp:
        # Use a private directory, because pytest empties it at startup and runs may overlap.
        option.basetemp = os.path.join(REQUEST["directory"], "tmp")
    for name in OUTPUT_OPTIONS:
        if getattr(option, name, None):
            setattr(option, name, None)
    # The option takes precedence over `log_file` in a configuration file.
    option.log_file = os.devnull
    # Makes pytest print the message of a skipped test.
    option.reportchars = getattr(option, "reportchars", "") + "s"
    if SELECTOR is None:
        option.collectonly = True
    yield


def pytest_sessionstart(session):
    config = session.config
    if getattr(config, "cache", None) is not None:
        protect_cache(config.cache)
    if SELECTOR is None:
        return
    # Disable the cache plug-ins, so that `--lf` and `--sw` do not skip the selected test.
    for name in CACHE_PLUGINS:
        if config.pluginmanager.has_plugin(name):
            config.pluginmanager.unregister(name=name)
    path = os.path.relpath(SELECTOR["file"], CWD)
    # Collect only the test's file, unless its path has a "[", which pytest would read as the start
    # of test parameters.
    if "[" not in path and os.path.isfile(path):
        config.args = [os.path.join(os.curdir, path)]


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_collection_modifyitems(items):
    collected = list(items)
    selectors.update({id(item): to_selector(item) for item in collected})
    yield
    if SELECTOR is None:
        return
    items[:] = [item for item in items + collected if to_selector(item) == SELECTOR][:1]
    for item in items:
        register_test(getattr(item, "function", None), item_file(item))
        if is_test_case(item):
            instrument_test_case(item.cls, item.name)


@pytest.hookimpl(tryfirst=True)
def pytest_runtestloop(session):
    config = session.config
    if SELECTOR is not None:
        return
    if session.testsfailed and not config.option.continue_on_collection_errors:
        return
    tests = {}
    for item in session.items:
        selector = to_selector(item)
        name = selector["name"]
        path = format_path(selector["file"], config)
        classes = name.partition("[")[0].split("::")[:-1]
        tests[selector["file"], name] = {
            "id": "%s::%s" % (path, name) if name else path,
            "group": "::".join([path] + classes),
            "selector": selector,
        }
    emit("listed", tests=list(tests.values()))


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_setup(item):
    attempt["status"] = "passed"
    # pytest-timeout adds this method to the item.
    state.cancel_timeout = getattr(item, "cancel_timeout", None)
    start_attempt()
    yield


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_call(item):
    # For a unittest.TestCase, this hook also covers setUp() and tearDown(), so the phase is unknown
    # here. corral_test_case.py reports it instead.
    enter_phase("unknown" if is_test_case(item) else "body")
    yield


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_teardown(item):
    loop = find_event_loop((getattr(item, "funcargs", None) or {}).values())
    # Skip the delay before the cleanup in two cases. A unittest.TestCase has already been delayed.
    # An async test whose event loop is unknown could not run its tasks during the delay.
    if is_test_case(item) or (is_async(item) and loop is None):
        enter_phase("clean-up")
    else:
        hold_before_clean_up(loop)
    yield


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_makereport(call):
    # Read the clock first, because pytest may take a long time to format the traceback.
    at = now_ms()
    report = (yield).get_result()
    if report.failed:
        attempt["status"] = "failed"
        if call.excinfo is None:
            # A failure without an exception means that a test marked xfail(strict=True) passed.
            report_failure({"kind": "assertion", "message": str(report.longrepr)}, at)
        else:
            report_failure(describe_failure(call.excinfo.value, call.excinfo.tb), at)
    elif call.when != "teardown" and attempt.get("status") != "failed":
        # Overwrite any status that a subtest has set. The test's own outcome is reported last.
        attempt["status"] = report.outcome
    if call.when == "teardown":
        emit("end", status=attempt["status"])


def protect_cache(cache):
    """Keeps pytest's own entries, which decide what the user's next `--lf` or `--sw` run selects."""
    store = cache.set
    cache.set = lambda key, value: None if key.startswith("cache/") else store(key, value)


def item_file(item):
    return str(getattr(item, "path", None) or item.fspath)


def to_selector(item):
    recorded = selectors.get(id(item))
    return recorded or {"file": item_file(item), "name": item.nodeid.partition("::")[2]}


def is_test_case(item):
    return issubclass(getattr(item, "cls", None) or object, unittest.TestCase)


def is_async(item):
    """Whether the test is async. Unwraps decorators, because plug-ins add a sync wrapper."""
    function = getattr(item, "function", None)
    return inspect.iscoroutinefunction(inspect.unwrap(function, stop=inspect.iscoroutinefunction))


def format_path(file, config):
    """Returns the path relative to the working directory, as pytest prints it.

    The path of a file in an installed package starts with the package's name instead.
    """
    root = str(getattr(config, "rootpath", None) or config.rootdir)
    is_in_project = any(file.startswith(os.path.join(directory, "")) for directory in (CWD, root))
    if is_in_project and "site-packages" not in file.split(os.sep):
        return os.path.relpath(file, CWD)
    base = os.path.dirname(file)
    while base != os.sep and os.path.exists(os.path.join(base, "__init__.py")):
        base = os.path.dirname(base)
    return os.path.relpath(file, base)
