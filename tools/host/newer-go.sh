#!/usr/bin/env bash
# Unpacks Go, Ginkgo 2 and Gomega from a newer Debian release into DIRECTORY, for the tests that build Ginkgo suites and
# the Go operator example. It installs nothing and does not need root.
#
#   tools/host/newer-go.sh DIRECTORY [SUITE]         SUITE is the Debian release (default: forky)
#   export CORRAL_TEST_GO=DIRECTORY
set -euo pipefail
if [ $# -lt 1 ] || [ "${1#-}" != "$1" ]; then
  sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//;p}' "$0"
  exit 2
fi
"$(dirname "$0")/unpack-debian.sh" "$1" "${2:-forky}" 'golang-(go|[0-9.]+-(go|src)|.+-dev)' \
  golang-go golang-github-onsi-ginkgo-v2-dev
directory=$(cd "$1" && pwd)
# Warm the build cache, so that no test has to wait for it. The variables match those in
# packages/kit/src/testing/newer-go.ts.
env -u GOROOT GO111MODULE=off GOPATH="$directory/usr/share/gocode" GOFLAGS= CGO_ENABLED=0 \
  "$directory/usr/bin/go" build github.com/onsi/ginkgo/v2 github.com/onsi/gomega testing/internal/testdeps
"$directory/usr/bin/go" version
