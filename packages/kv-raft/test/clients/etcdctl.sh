#!/bin/sh
# Usage: etcdctl.sh ETCDCTL DIR
# Writes keys under DIR through all endpoints, retries each write until it is acknowledged, and prints
# "acked KEY VALUE". Each round overwrites one key and creates a new one. Finally, it lists DIR.
# The last round waits for the end of the standard input.
etcdctl=$1
dir=$2
for i in $(seq "$ACKS"); do
  [ "$i" -lt "$ACKS" ] || cat >/dev/null
  until "$etcdctl" set "$dir/key$((i % 7))" "$i" >/dev/null; do sleep 0.2; done
  echo "acked $dir/key$((i % 7)) $i"
  until "$etcdctl" mk "$dir/made$i" "$i" >/dev/null 2>&1; do
    # An earlier attempt may have created the key even though its response was lost.
    [ "$("$etcdctl" get --quorum "$dir/made$i" 2>/dev/null)" = "$i" ] && break
    sleep 0.2
  done
  echo "acked $dir/made$i $i"
done
until [ "$("$etcdctl" ls --quorum "$dir" | wc -l)" -ge "$ACKS" ]; do sleep 0.2; done
