"""Instruments a unittest.TestCase class, whether unittest or pytest runs it.

A TestCase runs its setup, body and cleanup in a single call. With testtools, and before Python
3.11, failures are reported only when that call ends. So this module wraps the methods of the class
to see each phase and failure as it happens.
"""
import functools
import inspect
import sys

from corral_failures import describe_failure, is_failure
from corral_reporter import (
    enter_phase, find_event_loop, hold_before_clean_up, report_failure, state,
)

# Hides this module's frames from the tracebacks that unittest prints.
__unittest = True


def instrument_test_case(cls, method_name):
    if hasattr(cls, "_run_test_method"):  # testtools
        set_up, body = "_run_setup", "_run_test_method"
        wrap_method(cls, "onException", observe_testtools_exception)
    elif hasattr(cls, "_callTestMethod"):
        set_up, body = "_callSetUp", "_callTestMethod"
    else:  # Python before 3.8
        set_up, body = "setUp", method_name
    wrap_method(cls, set_up, observe_set_up)
    wrap_method(cls, body, observe_body)


def report_exception(test, exc_info):
    _, error, traceback = exc_info
    if is_failure(error):
        assertion_type = getattr(test, "failureException", None) or AssertionError
        report_failure(describe_failure(error, traceback, assertion_type))


def wrap_method(cls, name, observer):
    """Replaces a method with `observer(test, call, *args)`, where `call()` runs the original."""
    method = inspect.getattr_static(cls, name, None)
    if not inspect.isfunction(method):
        return

    @functools.wraps(method)
    def wrapper(test, *args, **kwargs):
        return observer(test, lambda: method(test, *args, **kwargs), *args)

    setattr(cls, name, wrapper)


def observe_set_up(test, call, *_):
    if state.phase == "body":  # The test calls setUp() itself.
        return call()
    enter_phase("set-up")
    return call_or_end_test(test, call)


def observe_body(test, call, *_):
    enter_phase("body")
    result = call_or_end_test(test, call)
    # Skip Twisted tests, which return a Deferred while their body is still running.
    if not hasattr(result, "addCallback"):
        report_delayed_failures(test)
        hold(test)
    return result


def call_or_end_test(test, call):
    try:
        return call()
    except KeyboardInterrupt:
        raise
    except BaseException:
        report_delayed_failures(test)
        report_exception(test, sys.exc_info())
        hold(test)
        raise


def hold(test):
    hold_before_clean_up(find_event_loop(vars(test).values()))


def observe_testtools_exception(test, call, exc_info, *_):
    """Reports the exception at once. Later, testtools only offers it as text mixed with logs."""
    report_delayed_failures(test)
    report_exception(test, exc_info)
    return call()


def report_delayed_failures(test):
    """Reports failed assertions that did not stop the test, such as those in subtests."""
    # Python before 3.11 collects the failures of subtests in this list.
    for _, exc_info in getattr(getattr(test, "_outcome", None), "errors", ()):
        if exc_info is not None:
            report_exception(test, exc_info)
    # expectThat() of testtools raises nothing, so this failure has no frames and no location.
    expectation = hasattr(test, "getDetails") and test.getDetails().get("Failed expectation")
    if expectation:
        message = "MismatchError: " + expectation.as_text().partition("MismatchError: ")[2].strip()
        report_failure({"kind": "assertion", "message": message})
