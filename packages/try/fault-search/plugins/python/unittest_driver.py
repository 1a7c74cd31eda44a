"""Runs instead of `python -m unittest`, and either lists the tests or runs one of them.

unittest itself still parses the arguments, loads the tests and prints the results.
"""
import importlib.util
import os
import runpy
import sys
import threading
import unittest

# With -I or -P, Python does not put the script's directory on the path.
sys.path.insert(0, os.path.dirname(__file__))
from corral_failures import register_test
from corral_reporter import (
    REQUEST, emit, enter_phase, report_finished, report_thread_errors, start_attempt,
)
from corral_test_case import instrument_test_case, report_exception
del sys.path[0]

SELECTOR = REQUEST.get("selector")
original_create_tests = unittest.TestProgram.createTests
original_run_tests = unittest.TestProgram.runTests
original_match_path = unittest.TestLoader._match_path


def main():
    # Put the working directory first on the path, as `python -m` does unless -I or -P is given.
    if not (sys.flags.isolated or getattr(sys.flags, "safe_path", False)):
        sys.path[0] = os.getcwd()
    unittest.TestProgram.runTests = run_selected_test if SELECTOR else list_tests
    if SELECTOR and SELECTOR["isUnique"]:
        unittest.TestProgram.createTests = load_selected_test
    report_thread_errors()
    runpy.run_module("unittest", run_name="__main__", alter_sys=True)


def list_tests(program):
    tests_by_id = group_tests_by_id(program.test)
    errors = program.testLoader.errors
    if errors and all(test_id.startswith("unittest.loader.") for test_id in tests_by_id):
        lines = errors[0].strip().splitlines()
        reason = "unittest could not load the tests: %s\n%s" % (lines[0], lines[-1])
        emit("listing-error", reason=reason)
    emit("listed", tests=[
        {
            "id": test_id,
            "group": test_id.partition("(")[0].rpartition(".")[0] or test_id,
            "selector": {"id": test_id, "index": index, "isUnique": len(tests) == 1},
        }
        for test_id, tests in tests_by_id.items()
        for index in range(len(tests))
    ])
    sys.stdout.flush()
    # Force the exit if an imported module has started a thread, because it may never end.
    if sum(not thread.daemon for thread in threading.enumerate()) > 1:
        os._exit(0)
    sys.exit(0)


def load_selected_test(program, *args, **kwargs):
    """Imports only the modules named in the test ID, or all modules if those lack the test."""
    unittest.TestProgram.createTests = original_create_tests
    test_id = SELECTOR["id"]
    names = getattr(program, "testNames", None)
    if names:
        program.testNames = [
            name for name in names if (test_id.partition("(")[0] + ".").startswith(name + ".")
        ]
    unittest.TestLoader._match_path = lambda loader, path, *rest: (
        os.path.splitext(path)[0] in test_id.split(".") and original_match_path(loader, path, *rest)
    )
    original_create_tests(program, *args, **kwargs)
    unittest.TestLoader._match_path = original_match_path
    program.testNames = names
    if test_id not in group_tests_by_id(program.test):
        original_create_tests(program, *args, **kwargs)


def run_selected_test(program):
    # Restore the original method, because the test may call unittest.main() itself.
    unittest.TestProgram.runTests = original_run_tests
    candidates = group_tests_by_id(program.test).get(SELECTOR["id"], [])
    if len(candidates) <= SELECTOR["index"]:
        sys.exit("unittest found no test " + SELECTOR["id"])
    test = candidates[SELECTOR["index"]]
    keep_only(program.test, test)
    method_name = getattr(test, "_testMethodName", "")
    module = sys.modules.get(type(test).__module__)
    register_test(getattr(test, method_name, None), getattr(module, "__file__", None))
    instrument_test_case(type(test), method_name)
    program.testRunner = ReportingRunner
    original_run_tests(program)


def group_tests_by_id(suite):
    """Groups tests by ID, dropping the duplicates that arise when two modules import a class."""
    tests_by_id = {}
    for test in flatten(suite):
        tests = tests_by_id.setdefault(test.id(), [])
        if not any(is_duplicate(test, other) for other in tests):
            tests.append(test)
    return tests_by_id


def flatten(suite):
    suite._tests = list(expand_scenarios(suite))
    for member in suite:
        yield from flatten(member) if is_suite(member) else [member]


def expand_scenarios(suite):
    """Yields one test per scenario. testscenarios itself only expands scenarios at run time."""
    scenarios = sys.modules.get("testscenarios")
    for member in suite:
        if scenarios and isinstance(member, scenarios.WithScenarios):
            yield from scenarios.generate_scenarios(member)
        else:
            yield member


def is_suite(member):
    return isinstance(member, unittest.BaseTestSuite)


def is_duplicate(test, other):
    try:
        return type(test) is type(other) and vars(test) == vars(other)
    except Exception:
        return False


def keep_only(suite, test):
    """Removes all other tests. Keeps the suite objects, because they may contain setup code."""
    for member in suite:
        if member is test or (is_suite(member) and keep_only(member, test)):
            suite._tests = [member]
            return True
    return False


class ReportingResult(unittest.TextTestResult):
    """Reports failures to Corral. Corral ignores duplicates of corral_test_case's reports."""

    def startTestRun(self):
        start_attempt()
        super().startTestRun()

    def startTest(self, test):
        # The phase stays unknown for a class that overrides run(), such as Twisted's TestCase.
        enter_phase("unknown")
        super().startTest(test)

    def stopTest(self, test):
        super().stopTest(test)
        enter_phase("clean-up")

    def addError(self, test, err):
        report_exception(test, err)
        super().addError(test, err)

    def addFailure(self, test, err):
        report_exception(test, err)
        super().addFailure(test, err)

    def addSubTest(self, test, subtest, err):
        if err is not None:
            report_exception(test, err)
        super().addSubTest(test, subtest, err)

    def addSkip(self, test, reason):
        super().addSkip(test, reason)
        # unittest itself prints the reason only with --verbose.
        self.stream.writeln("\nskipped %r" % reason)

    def addUnexpectedSuccess(self, test):
        emit("failure", failure={"kind": "assertion", "message": "Unexpected success"})
        super().addUnexpectedSuccess(test)

    def status(self):
        if not self.wasSuccessful():
            return "failed"
        skipped = [test for test, _ in self.skipped if not isinstance(test, unittest.case._SubTest)]
        return "skipped" if skipped or self.expectedFailures or not self.testsRun else "passed"


class ReportingRunner(unittest.TextTestRunner):
    resultclass = ReportingResult

    def run(self, test):
        result = super().run(test)
        # Report the end here and not in stopTestRun(), which also runs after an interrupt.
        emit("end", status=result.status())
        report_finished()
        return result


# Pretend that this file is unittest.__main__. Otherwise, multiprocessing would import the file
# again in each child process. It skips that import for the __main__ module of a package.
__spec__ = importlib.util.find_spec("unittest.__main__")
main()
