import os
import sys

import pytest

from corral_reporter import REQUEST, emit, emit_failure, source_file_of

SELECTOR = REQUEST.get("selector")
CWD = os.getcwd()
WITHOUT_TESTS = ("collectonly", "setuponly", "setupplan", "showfixtures", "show_fixtures_per_test")
PHASES = {"setup": "set-up", "teardown": "clean-up"}
# By id() of an item, taken before other plugins can rename it.
keys = {}
attempt = {}


def leave_python_path():
    here = os.path.dirname(os.path.abspath(__file__))
    sys.path[:] = [entry for entry in sys.path if entry != here]
    rest = [entry for entry in os.environ.pop("PYTHONPATH", here).split(os.pathsep) if entry != here]
    if rest:
        os.environ["PYTHONPATH"] = os.pathsep.join(rest)


leave_python_path()


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_load_initial_conftests(early_config):
    # pytest-cov stays off: one test cannot reach a threshold.
    early_config.known_args_namespace.cov_source = []
    yield


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_cmdline_main(config):
    option = config.option
    if any(getattr(option, name, False) for name in WITHOUT_TESTS):
        emit("refused", reason="with these options, pytest runs no tests")
    if hasattr(option, "numprocesses"):
        vars(option).update(numprocesses=0, dist="no", distload=False, tx=[], looponfail=False)
    if option.basetemp:
        # pytest empties it at the start, while another run may be using it.
        option.basetemp = os.path.join(REQUEST["directory"], "tmp")
    if SELECTOR is None:
        option.collectonly = True
    yield


def pytest_sessionstart(session):
    if SELECTOR is None:
        return
    config = session.config
    # A failure under a fault must not change what --lf and --sw select.
    for name in ("lfplugin", "lfplugin-collwrapper", "lfplugin-collskip", "nfplugin", "stepwiseplugin"):
        if config.pluginmanager.has_plugin(name):
            config.pluginmanager.unregister(name=name)
    path = os.path.relpath(SELECTOR["file"], CWD)
    # pytest would take a bracket for the start of parameters.
    if "[" not in path and os.path.isfile(path):
        config.args = [os.path.join(os.curdir, path)]


def file_of(item):
    return str(getattr(item, "path", None) or item.fspath)


def key_of(item):
    return keys.get(id(item)) or {"file": file_of(item), "name": item.nodeid.partition("::")[2]}


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_collection_modifyitems(items):
    collected = list(items)
    keys.update({id(item): key_of(item) for item in collected})
    yield
    if SELECTOR is not None:
        items[:] = [item for item in items + collected if key_of(item) == SELECTOR][:1]


def shown_path(file, config):
    """Relative to the working directory, as pytest prints it. For an installed package, from its name on."""
    root = str(getattr(config, "rootpath", None) or config.rootdir)
    is_near = any(file.startswith(os.path.join(directory, "")) for directory in (CWD, root))
    if is_near and "site-packages" not in file.split(os.sep):
        return os.path.relpath(file, CWD)
    base = os.path.dirname(file)
    while base != os.sep and os.path.exists(os.path.join(base, "__init__.py")):
        base = os.path.dirname(base)
    return os.path.relpath(file, base)


@pytest.hookimpl(tryfirst=True)
def pytest_runtestloop(session):
    config = session.config
    if SELECTOR is not None:
        return
    if session.testsfailed and not config.option.continue_on_collection_errors:
        return
    tests = {}
    for item in session.items:
        key = key_of(item)
        path = shown_path(key["file"], config)
        classes = key["name"].partition("[")[0].split("::")[:-1]
        tests[key["file"], key["name"]] = {
            "id": "%s::%s" % (path, key["name"]) if key["name"] else path,
            "group": "::".join([path] + classes),
            "selector": key,
        }
    emit("listed", tests=list(tests.values()))


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_setup():
    attempt["status"] = "passed"
    emit("start")
    yield


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_call():
    emit("phase", phase="body")
    yield


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_teardown():
    emit("phase", phase="clean-up")
    yield


@pytest.hookimpl(hookwrapper=True, tryfirst=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    if report.failed:
        attempt["status"] = "failed"
        report_failure(item, call, report)
    elif call.when != "teardown" and attempt.get("status") != "failed":
        # Subtests report before their test, whose own outcome comes last.
        attempt["status"] = report.outcome
    if call.when == "teardown":
        emit("end", status=attempt["status"])


def report_failure(item, call, report):
    if call.excinfo is None:
        # A test with xfail(strict=True) has passed.
        emit("failure", failure={"kind": "assertion", "message": str(report.longrepr)})
        return
    error = call.excinfo.value
    if isinstance(error, pytest.fail.Exception):
        kind = "timeout" if str(error).startswith(("Timeout >", "Timeout (>")) else "assertion"
    else:
        is_check = isinstance(error, AssertionError) or type(error).__name__ == "DocTestFailure"
        kind = "assertion" if is_check else "error"
    own_files = [file_of(item), source_file_of(getattr(item, "function", None))]
    emit_failure(error, call.excinfo.tb, kind, own_files, PHASES.get(call.when))
