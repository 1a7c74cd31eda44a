#!/usr/bin/env bash
# Runs a command against a temporary container engine that differs from the host's. The command finds the
# engine through DOCKER_HOST.
#   other-engine.sh newer-docker COMMAND...       a newer Docker, with containerd's image store and cgroup v2
#   other-engine.sh podman COMMAND...             Podman's Docker-compatible service, as root
#   other-engine.sh cgroup2 COMMAND...            a daemon with cgroup v2
#   other-engine.sh rootless COMMAND...           a rootless daemon, without cgroups and networks
#   other-engine.sh rootless-systemd COMMAND...   a rootless daemon as on a desktop, with cgroups from
#                                                 the user's systemd and with slirp4netns; the command
#                                                 runs as that user, in a temporary home directory
# The first two come from the directory $CORRAL_TEST_ENGINES, which newer-engines.sh creates. The images in
# $CORRAL_ENGINE_IMAGE, separated by spaces, are copied from the host's daemon.
# The engine and the command run in their own network namespace, because a second engine would change the
# host's firewall rules. Their PID namespace hides the host's processes, and ends all of theirs at the exit.
# If the host lacks a prerequisite, the script names it and exits with 77.
set -euo pipefail
kind=${1-}

skip() {
  echo "cannot run the $kind engine here: $1" >&2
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

mount_cgroup2() {
  umount --recursive /sys/fs/cgroup 2>/dev/null || mount -t tmpfs none /sys/fs/cgroup
  mount -t cgroup2 none /sys/fs/cgroup
  # A cgroup that contains processes cannot pass controllers to its children, so move all processes to a leaf.
  mkdir /sys/fs/cgroup/command
  for process in /proc/[0-9]*; do echo "${process#/proc/}" 2>/dev/null >/sys/fs/cgroup/command/cgroup.procs || true; done
}

prepare_newer_release() {
  mount_cgroup2
  # Hide the sockets and the state of the host's engine. A newer dockerd would use the host's containerd.
  mount -t tmpfs none /run
  # Let the engine's mount namespace receive the mounts that the command makes later.
  mount --make-rshared /
  # This is the default path, so programs that do not inherit the variable find the engine too.
  export DOCKER_HOST=unix:///run/docker.sock
  mkdir "$work_dir/bin"
  ln -s "$CORRAL_TEST_ENGINES/usr/bin/docker" "$work_dir/bin/"
  PATH=$work_dir/bin:$PATH
}

# Starts an engine with the programs and libraries of the newer release. A chroot would not do, because the
# engine has to find the sources of bind mounts where the command sees them.
start_from_newer_release() {
  unshare --mount --propagation slave "$0" engine "$@" >"$work_dir/log" 2>&1 </dev/null &
  daemon_pid=$!
}

start_newer_docker() {
  prepare_newer_release
  # With this plugin, `docker build` uses BuildKit, as it does for users.
  export DOCKER_CONFIG=$work_dir/client
  mkdir -p "$DOCKER_CONFIG/cli-plugins"
  ln -s "$CORRAL_TEST_ENGINES/usr/libexec/docker/cli-plugins/docker-buildx" "$DOCKER_CONFIG/cli-plugins/"
  # A test can listen at the address of the daemon's proxy to see all requests to registries.
  export CORRAL_TEST_REGISTRY_PROXY=http://127.0.0.1:3128
  cat >"$work_dir/daemon.json" <<EOF
{
  "features": { "containerd-snapshotter": true },
  "proxies": { "http-proxy": "$CORRAL_TEST_REGISTRY_PROXY", "https-proxy": "$CORRAL_TEST_REGISTRY_PROXY" }
}
EOF
  start_from_newer_release dockerd --host "$DOCKER_HOST" --config-file "$work_dir/daemon.json" --data-root "$work_dir/data"
}

start_podman() {
  prepare_newer_release
  # Podman has no BuildKit, so Compose would try to pull an image of it.
  export DOCKER_BUILDKIT=0
  # Podman has no options for some of its paths, so keep its writes away from the host's directories.
  for dir in /var/lib /dev/shm; do mount -t tmpfs none "$dir"; done
  mkdir "$work_dir"/{upper,scratch}
  mount -t overlay -o "lowerdir=/etc,upperdir=$work_dir/upper,workdir=$work_dir/scratch" none /etc
  cp -R "$CORRAL_TEST_ENGINES/etc/containers" /etc/
  # By default, Podman raises the hard limits of a build, which fails on a host without CAP_SYS_RESOURCE.
  printf '%s\n' '[containers]' "default_ulimits = ['nofile=$(ulimit -Hn)', 'nproc=$(ulimit -Hu | sed s/unlimited/-1/)']" \
    >/etc/containers/containers.conf
  # Podman limits the processes of each container by default, which fails without the controller.
  [[ $(</sys/fs/cgroup/cgroup.controllers) == *pids* ]] || echo 'pids_limit = 0' >>/etc/containers/containers.conf
  start_from_newer_release podman --root "$work_dir/data" --cgroup-manager cgroupfs --events-backend file \
    system service --time 0 "$DOCKER_HOST"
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
  local uid cgroup
  uid=$(id -u "$user")
  cgroup=/sys/fs/cgroup/user.slice/user-$uid.slice/user@$uid.service
  mkdir -p "$cgroup"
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

# Runs a shell command in the root directory of cgroup v2, which the host may not have mounted.
in_root_cgroup() {
  unshare --mount sh -ec "mount -t cgroup2 none $work_dir && cd $work_dir && $1"
}

# The script calls itself with these two arguments after it has created namespaces.
if [ "$kind" = engine ]; then
  mount --make-rshared /
  for path in /etc/alternatives /etc/ld.so.cache /usr; do mount --bind "$CORRAL_TEST_ENGINES$path" "$path"; done
  PATH=/usr/sbin:/usr/bin exec "${@:2}"
elif [ "$kind" = inside ]; then
  kind=$2 work_dir=$3 user=$4
  shift 4
  command_prefix=()
  # `corral gc` removes the temporary directories of processes that it cannot see, which here include the host's.
  export TMPDIR=$work_dir/tmp
  mkdir -m 1777 "$TMPDIR"
  chmod 711 "$work_dir"
  ip link set lo up
  "start_${kind//-/_}"
  wait_for_daemon "$daemon_pid"
  [ -z "${CORRAL_ENGINE_IMAGE-}" ] ||
    { docker load --quiet --input "$work_dir/images.tar" >/dev/null && rm "$work_dir/images.tar"; }
  "${command_prefix[@]}" "$@"
  exit
fi
case $kind in
  newer-docker | podman)
    [[ -n ${CORRAL_TEST_ENGINES-} && -e $CORRAL_TEST_ENGINES/usr/bin/podman ]] ||
      skip 'CORRAL_TEST_ENGINES does not name a directory from tools/host/newer-engines.sh'
    CORRAL_TEST_ENGINES=$(realpath "$CORRAL_TEST_ENGINES")
    ;;
  cgroup2 | rootless | rootless-systemd) require_programs dockerd ;;
  *)
    echo "usage: $0 newer-docker|podman|cgroup2|rootless|rootless-systemd COMMAND..." >&2
    exit 2
    ;;
esac
shift
require_programs docker unshare ip pgrep
[ "$(id -u)" = 0 ] || skip 'starting it requires root'
namespaces=(--mount --net --cgroup --pid --fork --kill-child --mount-proc)
unshare "${namespaces[@]}" true 2>/dev/null || skip 'namespaces cannot be created'
work_dir=$(mktemp -d /tmp/corral-engine-XXXXXX)
user=corral-engine-$$
# The engine's cgroups stay below this one, so that they can be removed.
cgroup=${work_dir##*/}
clean_up() {
  code=$?
  trap - EXIT
  # The kernel kills a PID namespace with its first process, and unshare exits once the namespace is empty.
  for job in $(jobs -rp); do
    kill -KILL "$(pgrep --parent "$job" || echo "$job")" 2>/dev/null || true
  done
  wait
  in_root_cgroup "find $cgroup -depth -type d -exec rmdir {} +" || true
  userdel "$user" 2>/dev/null || true
  # Remove the directory only if its path matches the one that this script created.
  case $work_dir in /tmp/corral-engine-??????) rm -rf --one-file-system "$work_dir" ;; esac
  exit "$code"
}
trap clean_up EXIT
in_root_cgroup "mkdir $cgroup" || skip 'the kernel does not support cgroup v2'
# useradd also allocates the subordinate UIDs and GIDs that the user's containers need.
[[ $kind != rootless* ]] || useradd --home-dir "$work_dir" --no-create-home --shell /bin/sh "$user"
read -ra images <<<"${CORRAL_ENGINE_IMAGE-}"
[ ${#images[@]} = 0 ] || docker save --output "$work_dir/images.tar" "${images[@]}"
# Wait for a background job, so that a signal ends this script at once. Bash would give that job no standard input,
# and make it ignore SIGINT and SIGQUIT.
(
  in_root_cgroup "echo $BASHPID >$cgroup/cgroup.procs"
  exec env --default-signal=INT,QUIT unshare "${namespaces[@]}" "$0" inside "$kind" "$work_dir" "$user" "$@"
) <&0 &
wait $!
