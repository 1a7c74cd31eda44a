#!/usr/bin/env bash
# Runs a command in this clone as root, in a Debian 12 container with Node. Use it to run .ci/run, which
# installs Debian packages, on another system that has Docker. The container is privileged because it
# runs its own Docker daemon.
#   in-debian.sh COMMAND...
set -euo pipefail
cd "$(dirname "$0")/../.."
# `.ci/run all` and `.ci/run nightly` use micromamba to install Kubernetes and actionlint.
micromamba=$(command -v micromamba || true)
# Set safe.directory, because git rejects a clone that belongs to another user, here the host's.
exec docker run --rm --init --privileged --cgroupns=host --volume /var/lib/docker \
  --volume "$PWD:$PWD" --workdir "$PWD" \
  ${micromamba:+--volume "$micromamba:/usr/local/bin/micromamba:ro"} --env GITHUB_ACTIONS \
  --env GIT_CONFIG_COUNT=1 --env GIT_CONFIG_KEY_0=safe.directory --env "GIT_CONFIG_VALUE_0=$PWD" \
  node:26.15.1-bookworm "$@"
