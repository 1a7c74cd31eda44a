#!/usr/bin/env bash
# Runs a Docker daemon on a host where no service manager does:
#   engine.sh start     starts it and waits until it responds; it logs to $CORRAL_ENGINE_LOG
#   engine.sh stop      stops it as a service manager would, and waits until it has exited
#   engine.sh restart   stops and starts it
set -euo pipefail
log=${CORRAL_ENGINE_LOG:-/tmp/corral-dockerd.log}
pidfile=/var/run/docker.pid

containerd_pidfile=/var/run/docker/containerd/containerd.pid

# is_running PIDFILE PROGRAM: also checks the process name, because the PID may have been reused. A
# zombie does not count as running.
is_running() {
  # Read the file only once, because an exiting program may remove it at any moment.
  local pid
  pid=$(cat "$1" 2>/dev/null) && [ "$(cat "/proc/$pid/comm" 2>/dev/null)" = "$2" ] &&
    grep -qs '^State:[[:space:]]*[^Z[:space:]]' "/proc/$pid/status"
}

wait_for_exit() {
  while is_running "$1" "$2"; do sleep 0.1; done
}

start() {
  # Clean up after a killed dockerd. Its PID file would keep a new dockerd from starting, and its
  # containerd would leave the new one waiting in vain.
  wait_for_exit "$pidfile" dockerd
  rm -f "$pidfile"
  if is_running "$containerd_pidfile" containerd; then
    kill "$(cat "$containerd_pidfile")"
    wait_for_exit "$containerd_pidfile" containerd
  fi
  rm -f "$containerd_pidfile"
  grep -q '^cgroup' /proc/mounts || cgroupfs-mount
  # Unset TMPDIR, because the daemon outlives the caller and the caller's temporary directory.
  setsid env -u TMPDIR dockerd >>"$log" 2>&1 </dev/null &
  local daemon_pid=$!
  until docker version >/dev/null 2>&1; do
    if ! kill -0 "$daemon_pid" 2>/dev/null; then
      echo 'the Docker daemon failed to start. The end of its log:' >&2
      tail -n 20 "$log" >&2
      exit 1
    fi
    sleep 0.1
  done
}

stop() {
  is_running "$pidfile" dockerd || return 0
  kill "$(cat "$pidfile")"
  wait_for_exit "$pidfile" dockerd
}

case "${1-}" in
  start) start ;;
  stop) stop ;;
  restart)
    stop
    start
    ;;
  *)
    echo "usage: $0 start|stop|restart" >&2
    exit 2
    ;;
esac
