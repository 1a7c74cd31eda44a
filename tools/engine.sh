#!/usr/bin/env bash
# A Docker engine of one's own, on a machine where no service manager has one:
#   engine.sh start     starts it and waits until it answers; its log goes to $CORRAL_ENGINE_LOG
#   engine.sh stop      ends it as a service manager would, and waits until it is gone
#   engine.sh restart   both
set -euo pipefail
log=${CORRAL_ENGINE_LOG:-/tmp/corral-dockerd.log}
pidfile=/var/run/docker.pid

containerd=/var/run/docker/containerd/containerd.pid

# runs PIDFILE PROGRAM: the pid may be that of another program by now; a zombie is gone, too.
runs() {
  # Read once: a program that ends removes its file at any moment.
  local pid
  pid=$(cat "$1" 2>/dev/null) && [ "$(cat "/proc/$pid/comm" 2>/dev/null)" = "$2" ] &&
    grep -qs '^State:[[:space:]]*[^Z[:space:]]' "/proc/$pid/status"
}

await_end() {
  while runs "$1" "$2"; do sleep 0.1; done
}

start() {
  # One that was killed leaves its file, beside which dockerd refuses to start, and its containerd,
  # for which dockerd waits in vain.
  await_end "$pidfile" dockerd
  rm -f "$pidfile"
  if runs "$containerd" containerd; then
    kill "$(cat "$containerd")"
    await_end "$containerd" containerd
  fi
  rm -f "$containerd"
  grep -q '^cgroup' /proc/mounts || cgroupfs-mount
  # The engine outlives its caller, and so the caller's temporary folder.
  setsid env -u TMPDIR dockerd >>"$log" 2>&1 </dev/null &
  local engine=$!
  until docker version >/dev/null 2>&1; do
    if ! kill -0 "$engine" 2>/dev/null; then
      echo 'the Docker daemon failed to start. The end of its log:' >&2
      tail -n 20 "$log" >&2
      exit 1
    fi
    sleep 0.1
  done
}

stop() {
  runs "$pidfile" dockerd || return 0
  kill "$(cat "$pidfile")"
  await_end "$pidfile" dockerd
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
