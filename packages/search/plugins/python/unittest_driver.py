import os
import sys

sys.path.insert(0, os.path.dirname(__file__))
from corral_reporter import REQUEST, emit, emit_failure, source_file_of

del sys.path[0]
# As under -m, the first entry is the working directory, unless -I or -P leave it out.
if not (sys.flags.isolated or getattr(sys.flags, "safe_path", False)):
    sys.path[0] = os.getcwd()

import importlib.util
import runpy
import unittest

SELECTOR = REQUEST.get("selector")
create_tests = unittest.TestProgram.createTests
run_tests = unittest.TestProgram.runTests
match_path = unittest.TestLoader._match_path


def members_of(suite):
    """Scenarios that would multiply at run time are tests of their own."""
    scenarios = sys.modules.get("testscenarios")
    for member in suite:
        if scenarios and isinstance(member, scenarios.WithScenarios):
            yield from scenarios.generate_scenarios(member)
        else:
            yield member


def is_suite(member):
    return isinstance(member, unittest.BaseTestSuite)


def tests_of(suite):
    suite._tests = list(members_of(suite))
    for member in suite:
        yield from tests_of(member) if is_suite(member) else [member]


def tests_by_id(suite):
    """A class that two modules import is loaded twice, and counts once."""
    by_id = {}
    for test in tests_of(suite):
        namesakes = by_id.setdefault(test.id(), [])
        if not any(is_same(test, other) for other in namesakes):
            namesakes.append(test)
    return by_id


def is_same(test, other):
    try:
        return type(test) is type(other) and vars(test) == vars(other)
    except Exception:
        return False


def keep_only(suite, test):
    """In place, since a subclass of TestSuite may set up what its tests need."""
    for member in suite:
        if member is test or (is_suite(member) and keep_only(member, test)):
            suite._tests = [member]
            return True
    return False


def list_tests(program):
    by_id = tests_by_id(program.test)
    errors = program.testLoader.errors
    if errors and all(name.startswith("unittest.loader.") for name in by_id):
        lines = errors[0].strip().splitlines()
        emit("refused", reason="unittest could not load the tests: %s\n%s" % (lines[0], lines[-1]))
    emit("listed", tests=[
        {
            "id": name,
            "group": name.partition("(")[0].rpartition(".")[0] or name,
            "selector": {"id": name, "index": index, "isUnique": len(namesakes) == 1},
        }
        for name, namesakes in by_id.items()
        for index in range(len(namesakes))
    ])
    sys.stdout.flush()
    # An import may have started a thread that never ends.
    threading = sys.modules.get("threading")
    if threading and sum(not thread.daemon for thread in threading.enumerate()) > 1:
        os._exit(0)
    sys.exit(0)


def create_few_tests(program, *args, **kwargs):
    """Imports only the modules that the id names, and all of them if the test is not there."""
    unittest.TestProgram.createTests = create_tests
    wanted = SELECTOR["id"]
    names = getattr(program, "testNames", None)
    if names:
        program.testNames = [
            name for name in names if (wanted.partition("(")[0] + ".").startswith(name + ".")
        ]
    unittest.TestLoader._match_path = lambda loader, path, *rest: (
        os.path.splitext(path)[0] in wanted.split(".") and match_path(loader, path, *rest)
    )
    create_tests(program, *args, **kwargs)
    unittest.TestLoader._match_path = match_path
    program.testNames = names
    if wanted not in tests_by_id(program.test):
        create_tests(program, *args, **kwargs)


def report(test, info, phase=None):
    _, error, traceback = info
    if isinstance(error, getattr(test, "failureException", None) or AssertionError):
        kind = "assertion"
    elif type(error).__module__ == "fixtures._fixtures.timeout":
        kind = "timeout"
    else:
        kind = "error"
    method = getattr(test, getattr(test, "_testMethodName", ""), None)
    module = sys.modules.get(type(test).__module__)
    own_files = [source_file_of(method), getattr(module, "__file__", None)]
    emit_failure(error, traceback, kind, own_files, phase)


def report_of_testtools(test, info):
    """testtools hands strings to the result, and the exceptions to this handler."""
    if isinstance(info[1], test.skipException):
        return
    expectation = test.getDetails().get("Failed expectation")
    if expectation is None or str(info[1]) != "Forced Test Failure":
        report(test, info)
        return
    # expectThat() raises nothing, so there is no frame of the test.
    message = "MismatchError: " + expectation.as_text().partition("MismatchError: ")[2].strip()
    emit("failure", failure={"kind": "assertion", "message": message})


class Result(unittest.TextTestResult):
    def startTestRun(self):
        emit("start")
        super().startTestRun()

    def startTest(self, test):
        emit("phase", phase="body")
        super().startTest(test)

    def stopTest(self, test):
        super().stopTest(test)
        emit("phase", phase="clean-up")

    def addError(self, test, err):
        # Errors of classes and modules come with a placeholder such as "setUpClass (name)".
        hook = "" if isinstance(test, unittest.TestCase) else test.id()
        phase = "set-up" if hook.startswith("setUp") else None
        report(test, err, "clean-up" if hook.startswith("tearDown") else phase)
        super().addError(test, err)

    def addFailure(self, test, err):
        report(test, err)
        super().addFailure(test, err)

    def addSubTest(self, test, subtest, err):
        if err is not None:
            report(test, err)
        super().addSubTest(test, subtest, err)

    def addUnexpectedSuccess(self, test):
        emit("failure", failure={"kind": "assertion", "message": "Unexpected success"})
        super().addUnexpectedSuccess(test)

    def status(self):
        if not self.wasSuccessful():
            return "failed"
        skipped = [test for test, _ in self.skipped if not isinstance(test, unittest.case._SubTest)]
        return "skipped" if skipped or self.expectedFailures or not self.testsRun else "passed"


class Runner(unittest.TextTestRunner):
    resultclass = Result

    def run(self, test):
        # Not in stopTestRun(), which is also called when an interrupt ends the test.
        result = super().run(test)
        emit("end", status=result.status())
        return result


def run_one_test(program):
    # The tests may call unittest.main() themselves.
    unittest.TestProgram.runTests = run_tests
    namesakes = tests_by_id(program.test).get(SELECTOR["id"], [])
    if len(namesakes) <= SELECTOR["index"]:
        sys.exit("unittest found no test " + SELECTOR["id"])
    test = namesakes[SELECTOR["index"]]
    keep_only(program.test, test)
    if hasattr(test, "addOnException"):
        test.addOnException(lambda info: report_of_testtools(test, info))
    program.testRunner = Runner
    run_tests(program)


unittest.TestProgram.runTests = run_one_test if SELECTOR else list_tests
if SELECTOR and SELECTOR["isUnique"]:
    unittest.TestProgram.createTests = create_few_tests
# multiprocessing imports the file of __main__ in its children, unless that is the __main__ of a package.
__spec__ = importlib.util.find_spec("unittest.__main__")
runpy.run_module("unittest", run_name="__main__", alter_sys=True)
