#!/usr/bin/env bash
# Runs a command against a temporary Docker daemon that is set up differently from the host's. The
# command finds the daemon through DOCKER_HOST.
#   other-engine.sh cgroup2 COMMAND...            a daemon with cgroup v2
#   other-engine.sh rootless COMMAND...           a rootless daemon, without cgroups and networks
#   other-engine.sh rootless-systemd COMMAND...   a rootless daemon as on a desktop, with cgroups from
#                                                 the user's systemd and with slirp4netns; the command
#                                                 runs as that user, in a temporary home directory
# If $CORRAL_ENGINE_IMAGE is set, that image is copied from the host's daemon.
# The daemon and the command run in their own network namespace, because a second daemon would change
# the host's firewall rules. If the host lacks a prerequisite, the script names it and exits with 77.
set -euo pipefail
kind=${1-}
host_daemon=${DOCKER_HOST-unix:///var/run/docker.sock}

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
  [ -z "${created_cgroup-}" ] || find "$created_cgroup" -depth -type d -exec rmdir {} + || true
  exit "$code"
}

mount_cgroup2() {
  umount --recursive /sys/fs/cgroup 2>/dev/null || mount -t tmpfs none /sys/fs/cgroup
  mount -t cgroup2 none /sys/fs/cgroup || skip 'the kernel does not support cgroup v2'
}

start_cgroup2() {
  mount_cgroup2
  export DOCKER_HOST=unix://$work_dir/docker.sock
  dockerd --host "$DOCKER_HOST" --data-root "$work_dir/data" --exec-root "$work_dir/run" \
    --pidfile "$work_dir/pid" --bridge none >"$work_dir/log" 2>&1 </dev/null &
  daemon_pid=$!
}

prepare_rootless() {
  PATH=$PATH:/usr/share/docker.io/contrib
  require_programs dockerd-rootless.sh rootlesskit newuidmap
  mkdir "$work_dir/run"
  chown -R "$user" "$work_dir"
  export DOCKER_HOST=unix://$work_dir/run/docker.sock
  as_user=(setpriv --reuid "$user" --regid "$(id -g "$user")" --clear-groups
    env -u TMPDIR HOME="$work_dir" XDG_RUNTIME_DIR="$work_dir/run")
}

start_rootless() {
  prepare_rootless
  "${as_user[@]}" DOCKERD_ROOTLESS_ROOTLESSKIT_NET=host DOCKERD_ROOTLESS_ROOTLESSKIT_PORT_DRIVER=none \
    dockerd-rootless.sh --iptables=false --bridge none >"$work_dir/log" 2>&1 </dev/null &
  daemon_pid=$!
}

start_rootless_systemd() {
  prepare_rootless
  require_programs slirp4netns /lib/systemd/systemd
  [ -e /usr/lib/systemd/user/dbus.socket ] || skip 'dbus-user-session is not installed'
  # The daemon can mount only what its user can read, so Corral has to run as that user too.
  for file in "$(realpath "$0")" "$(command -v node)"; do
    "${as_user[@]}" test -r "$file" || skip "other users cannot read $file"
  done
  command_prefix=("${as_user[@]}" env -u CORRAL_HOME --chdir "$work_dir")
  mount_cgroup2
  # Do what a booted system does for a user: mark systemd as running, provide /dev/net/tun, and
  # delegate a cgroup. The mounts are visible only in this namespace.
  mkdir -p /run/systemd
  mount -t tmpfs none /run/systemd
  mkdir /run/systemd/system
  mount -t tmpfs none /dev/net || skip 'the kernel has no TUN devices'
  mknod -m 666 /dev/net/tun c 10 200
  # Docker expects the cgroup at this path.
  local uid slice
  uid=$(id -u "$user")
  slice=/sys/fs/cgroup/user.slice/user-$uid.slice
  mkdir -p "${slice%/*}"
  mkdir "$slice" || skip "the cgroup $slice cannot be created"
  created_cgroup=$slice
  local cgroup=$slice/user@$uid.service
  mkdir "$cgroup"
  chown -R "$user" "$cgroup"
  "${as_user[@]}" mkdir -p "$work_dir/.config/systemd/user"
  cat >"$work_dir/.config/systemd/user/docker.service" <<EOF
[Unit]
Requires=dbus.socket
After=dbus.socket
FailureAction=exit
[Service]
Environment="PATH=$PATH"
ExecStart=$(command -v dockerd-rootless.sh) --exec-opt native.cgroupdriver=systemd
StandardOutput=append:$work_dir/log
Delegate=yes
KillMode=mixed
EOF
  install -o "$user" /dev/null "$work_dir/log"
  (
    echo "$BASHPID" >"$cgroup/cgroup.procs"
    exec "${as_user[@]}" /lib/systemd/systemd --user --unit docker.service
  ) >>"$work_dir/log" 2>&1 </dev/null &
  daemon_pid=$!
}

if [ "$kind" = inside ]; then
  shift
  kind=$1 work_dir=$2 user=$3
  shift 3
  command_prefix=()
  trap stop_daemon EXIT
  ip link set lo up
  "start_${kind//-/_}"
  wait_for_daemon "$daemon_pid"
  [ -z "${CORRAL_ENGINE_IMAGE-}" ] ||
    docker --host "$host_daemon" save "$CORRAL_ENGINE_IMAGE" | docker load --quiet >/dev/null
  "${command_prefix[@]}" "$@"
  exit
fi
case $kind in
  cgroup2 | rootless | rootless-systemd) ;;
  *)
    echo "usage: $0 cgroup2|rootless|rootless-systemd COMMAND..." >&2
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
