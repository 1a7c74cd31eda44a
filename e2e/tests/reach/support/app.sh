#!/bin/bash
# A server that reports what it experiences, made only of Debian's programs. `app.sh PORT` listens, and
# runs `app.sh` for each connection. Each request and each response is one line.
data=/srv/data
# Outside of the disk, so that no fault affects it.
log=/srv/log

if [ $# = 1 ]; then
  export INSTANCE=$SRANDOM
  trap 'echo SIGTERM >$log/$INSTANCE.signal; exit' TERM
  socat "TCP-LISTEN:$1,fork,reuseaddr,nodelay,backlog=64" "EXEC:$0,nofork" &
  wait
  exit
fi

# Appends bytes without a sync until it is killed, and logs each result. A single write would not do,
# because the kernel may flush it at any time.
append_forever() {
  exec 3>>"$data/$1" 4>>"$log/$1" 2>>"$log/$1.errors" 5<> <(:)
  while true; do
    printf x >&3 && printf x >&4
    read -rt 0.002 -u 5
  done
}

handle() {
  case $1 in
    ping) echo pong ;;
    instance) echo "$INSTANCE" ;;
    user) echo "$UID" ;;
    address) hostname -I ;;
    date) date +%s ;;
    pid) echo $$ ;;
    is-running) [ -e "/proc/$2" ] && echo yes || echo no ;;
    download) printf "%0$2d" 0 ;;
    get) curl -so /dev/null --noproxy '*' -m 3 -w '%{http_code}' "$2" ;;
    put) curl -so /dev/null --noproxy '*' -m 3 -w '%{http_code}' -X PUT "$2" ;;
    # Programs of different users write one file, and any of them may create it.
    write) umask 0 && dd if=/dev/zero "of=$data/${2:-$INSTANCE}" bs=4096 count=1 oflag=append conv=notrunc,fsync status=none && echo ok ;;
    start-appending) append_forever "$2" &>/dev/null & ;;
    data-size) cat "$data/$2" 2>/dev/null | wc -c ;;
    nonzero-bytes) tr -d '\0' <"$data/$2" | wc -c ;;
    log) cat "$log/$2" 2>/dev/null ;;
  esac
}

while read -r command argument; do
  # Become a client of another server, and pass on the errors of that connection.
  [ "$command" != dial ] || exec socat -d - "TCP:$argument,nodelay" 2> >(grep --line-buffered -i connect)
  response=$(handle "$command" "$argument" 2>&1)
  echo "${response//$'\n'/ }"
done
