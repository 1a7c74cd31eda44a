#!/usr/bin/env bash
# Unpacks etcd, etcdctl and etcdutl of a newer Debian below FOLDER/usr/bin, to compare with. It installs nothing, needs
# no root, and leaves the machine's own lists of packages alone.
#
#   tools/newer-etcd.sh FOLDER [SUITE]         SUITE: forky
#   PATH="FOLDER/usr/bin:$PATH" npm run answers
set -euo pipefail
if [ $# -lt 1 ] || [ "${1#-}" != "$1" ]; then
  sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//;p}' "$0"
  exit 2
fi
"$(dirname "$0")/unpack-debian.sh" "$1" "${2:-forky}" 'etcd-(server|client)' etcd-server etcd-client
"$1/usr/bin/etcd" --version | head -n 1
