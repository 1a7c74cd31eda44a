#!/usr/bin/env bash
# Runs a command of this clone as root on Debian 12 with Node, for machines that have Docker and another system: what
# .ci/run installs are packages of Debian. It has a Docker engine of its own in there, hence the privileges.
#   in-debian.sh COMMAND...
set -euo pipefail
cd "$(dirname "$0")/.."
# .ci/run installs Kubernetes with it.
micromamba=$(command -v micromamba || true)
# The clone belongs to the user of the machine, which git would refuse.
exec docker run --rm --init --privileged --cgroupns=host --volume /var/lib/docker \
  --volume "$PWD:$PWD" --workdir "$PWD" \
  ${micromamba:+--volume "$micromamba:/usr/local/bin/micromamba:ro"} --env CORRAL_CI_BASE --env GITHUB_ACTIONS \
  --env GIT_CONFIG_COUNT=1 --env GIT_CONFIG_KEY_0=safe.directory --env "GIT_CONFIG_VALUE_0=$PWD" \
  node:24.24.0-bookworm "$@"
