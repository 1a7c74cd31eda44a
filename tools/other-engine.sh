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

lack() {
  echo "cannot run a $kind Docker daemon here: $1" >&2
  exit 77
}

need() {
  for program; do
    command -v "$program" >/dev/null || lack "$program is not installed"
  done
}

# wait_for_daemon PID: waits until the daemon at DOCKER_HOST responds. Gives up if process PID exits.
await() {
  until docker version >/dev/null 2>&1; do
    if ! kill -0 "$1" 2>/dev/null; then
      tail -n 5 "$folder/log" >&2
      lack 'it failed to start (see the log above)'
    fi
    sleep 0.1
  done
}

end() {
  code=$?
  trap - EXIT
  [ -z "${engine-}" ] || { kill "$engine" 2>/dev/null && wait "$engine" || true; }
  exit "$code"
}

with_cgroup2() {
  trap end EXIT
  machine=${DOCKER_HOST-unix:///var/run/docker.sock}
  ip link set lo up
  umount --recursive /sys/fs/cgroup 2>/dev/null || mount -t tmpfs none /sys/fs/cgroup
  mount -t cgroup2 none /sys/fs/cgroup || lack 'the kernel does not support cgroup v2'
  export DOCKER_HOST=unix://$folder/docker.sock
  dockerd --host "$DOCKER_HOST" --data-root "$folder/data" --exec-root "$folder/run" \
    --pidfile "$folder/pid" --bridge none >"$folder/log" 2>&1 </dev/null &
  engine=$!
  await "$engine"
  [ -z "${CORRAL_ENGINE_IMAGE-}" ] ||
    docker --host "$machine" save "$CORRAL_ENGINE_IMAGE" | docker load --quiet >/dev/null
  "$@"
}

with_rootless() {
  trap end EXIT
  PATH=$PATH:/usr/share/docker.io/contrib
  need dockerd-rootless.sh rootlesskit newuidmap
  ip link set lo up
  mkdir "$folder/run"
  chown -R "$user" "$folder"
  export DOCKER_HOST=unix://$folder/run/docker.sock
  setpriv --reuid "$user" --regid "$(id -g "$user")" --clear-groups \
    env HOME="$folder" XDG_RUNTIME_DIR="$folder/run" DOCKERD_ROOTLESS_ROOTLESSKIT_NET=host \
    DOCKERD_ROOTLESS_ROOTLESSKIT_PORT_DRIVER=none \
    dockerd-rootless.sh --iptables=false --bridge none >"$folder/log" 2>&1 </dev/null &
  engine=$!
  await "$engine"
  "$@"
}

if [ "$kind" = inside ]; then
  shift
  kind=$1 folder=$2 user=$3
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
need docker dockerd unshare ip
[ "$(id -u)" = 0 ] || lack 'starting it requires root'
unshare --mount --net true 2>/dev/null || lack 'namespaces cannot be created'
folder=$(mktemp -d /tmp/corral-engine-XXXXXX)
user=corral-engine-$$
remove() {
  code=$?
  trap - EXIT
  userdel "$user" 2>/dev/null || true
  # Remove the directory only if its path matches the one that this script created.
  case $folder in /tmp/corral-engine-??????) rm -rf --one-file-system "$folder" ;; esac
  exit "$code"
}
trap remove EXIT
# useradd also allocates the subordinate UIDs and GIDs that the user's containers need.
[ "$kind" = cgroup2 ] ||
  useradd --home-dir "$folder" --no-create-home --shell /bin/sh "$user"
unshare --mount --net "$0" inside "$kind" "$folder" "$user" "$@"
