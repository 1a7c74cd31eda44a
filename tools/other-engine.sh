#!/usr/bin/env bash
# Runs a command against a temporary Docker daemon that is set up differently from the host's. The
# command finds the daemon through DOCKER_HOST.
#   other-engine.sh cgroup2 COMMAND...    a daemon with cgroup v2; if $CORRAL_ENGINE_IMAGE is set,
#                                         that image is copied from the host's daemon
#   other-engine.sh rootless COMMAND...   a rootless daemon, without cgroups and networks
# The daemon and the command run in their own network namespace, because a second daemon would change
# the host's firewall rules. If the host lacks a prerequisite, the script names it and exits with 77.
set -euo pipefail
kind=${1-}

skip() {
  echo "cannot run a $kind Docker daemon here: $1" >&2
  exit 77
}

require_programs() {
  for program; do
    command -v "$program" >/dev/null || skip "$program is not installed"
  done
}

# wait_for_daemon PID: waits until the daemon at DOCKER_HOST responds. Gives up if process PID exits.
wait_for_daemon() {
  until docker version >/dev/null 2>&1; do
    if ! kill -0 "$1" 2>/dev/null; then
      tail -n 5 "$work_dir/log" >&2
      skip 'it failed to start (see the log above)'
    fi
    sleep 0.1
  done
}

stop_daemon() {
  code=$?
  trap - EXIT
  [ -z "${daemon_pid-}" ] || { kill "$daemon_pid" 2>/dev/null && wait "$daemon_pid" || true; }
  exit "$code"
}

with_cgroup2() {
  trap stop_daemon EXIT
  host_daemon=${DOCKER_HOST-unix:///var/run/docker.sock}
  ip link set lo up
  umount --recursive /sys/fs/cgroup 2>/dev/null || mount -t tmpfs none /sys/fs/cgroup
  mount -t cgroup2 none /sys/fs/cgroup || skip 'the kernel does not support cgroup v2'
  export DOCKER_HOST=unix://$work_dir/docker.sock
  dockerd --host "$DOCKER_HOST" --data-root "$work_dir/data" --exec-root "$work_dir/run" \
    --pidfile "$work_dir/pid" --bridge none >"$work_dir/log" 2>&1 </dev/null &
  daemon_pid=$!
  wait_for_daemon "$daemon_pid"
  [ -z "${CORRAL_ENGINE_IMAGE-}" ] ||
    docker --host "$host_daemon" save "$CORRAL_ENGINE_IMAGE" | docker load --quiet >/dev/null
  "$@"
}

with_rootless() {
  trap stop_daemon EXIT
  PATH=$PATH:/usr/share/docker.io/contrib
  require_programs dockerd-rootless.sh rootlesskit newuidmap
  ip link set lo up
  mkdir "$work_dir/run"
  chown -R "$user" "$work_dir"
  export DOCKER_HOST=unix://$work_dir/run/docker.sock
  setpriv --reuid "$user" --regid "$(id -g "$user")" --clear-groups \
    env HOME="$work_dir" XDG_RUNTIME_DIR="$work_dir/run" DOCKERD_ROOTLESS_ROOTLESSKIT_NET=host \
    DOCKERD_ROOTLESS_ROOTLESSKIT_PORT_DRIVER=none \
    dockerd-rootless.sh --iptables=false --bridge none >"$work_dir/log" 2>&1 </dev/null &
  daemon_pid=$!
  wait_for_daemon "$daemon_pid"
  "$@"
}

if [ "$kind" = inside ]; then
  shift
  kind=$1 work_dir=$2 user=$3
  shift 3
  "with_$kind" "$@"
  exit
fi
case $kind in
  cgroup2 | rootless) ;;
  *)
    echo "usage: $0 cgroup2|rootless COMMAND..." >&2
    exit 2
    ;;
esac
shift
require_programs docker dockerd unshare ip
[ "$(id -u)" = 0 ] || skip 'starting it requires root'
unshare --mount --net true 2>/dev/null || skip 'namespaces cannot be created'
work_dir=$(mktemp -d /tmp/corral-engine-XXXXXX)
user=corral-engine-$$
clean_up() {
  code=$?
  trap - EXIT
  userdel "$user" 2>/dev/null || true
  # Remove the directory only if its path matches the one that this script created.
  case $work_dir in /tmp/corral-engine-??????) rm -rf --one-file-system "$work_dir" ;; esac
  exit "$code"
}
trap clean_up EXIT
# useradd also allocates the subordinate UIDs and GIDs that the user's containers need.
[ "$kind" = cgroup2 ] ||
  useradd --home-dir "$work_dir" --no-create-home --shell /bin/sh "$user"
unshare --mount --net "$0" inside "$kind" "$work_dir" "$user" "$@"
