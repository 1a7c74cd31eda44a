"""A test without a test runner, so that only its output and its exit code tell why it failed."""
import sys

import billing
import gateway

lock, revision = billing.pay_invoice()
if gateway.Client().get(lock, revision) is None:
    sys.exit("the invoice was written without the lock")
