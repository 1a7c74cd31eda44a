#!/bin/sh
# Replaces a program in the tests of .ci/run. It appends its command line to the file COMMAND_LOG, and
# fails if that line starts with FAILING_COMMAND. It prints one of the variables that name downloads.
line="${0##*/} $*"
echo "$line" >>"$COMMAND_LOG"
echo "$line has CORRAL_TEST_GO=${CORRAL_TEST_GO-}"
case $line in "$FAILING_COMMAND"*) exit 1 ;; esac
