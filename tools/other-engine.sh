#!/usr/bin/env bash
# A Docker engine of another kind than the machine's, for as long as a command runs, which finds it by DOCKER_HOST:
#   other-engine.sh cgroup2 COMMAND...    with cgroup v2, and the image $CORRAL_ENGINE_IMAGE of the machine's engine, if
#                                         that is set
#   other-engine.sh rootless COMMAND...   of a user who is not root, without control groups and networks
# Both, and the command, are in a network of their own: another engine would change the packet filter of the machine.
# Where the machine lacks something for it, it says what, and ends with 77.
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

# await PID: the engine that DOCKER_HOST names answers; PID runs it.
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
  # Nothing but what was made here.
  case $folder in /tmp/corral-engine-??????) rm -rf --one-file-system "$folder" ;; esac
  exit "$code"
}
trap remove EXIT
# With the user come the numbers that its containers use.
[ "$kind" = cgroup2 ] ||
  useradd --home-dir "$folder" --no-create-home --shell /bin/sh "$user"
unshare --mount --net "$0" inside "$kind" "$folder" "$user" "$@"
