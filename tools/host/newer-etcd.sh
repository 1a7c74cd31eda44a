#!/usr/bin/env bash
# Unpacks etcd, etcdctl and etcdutl from a newer Debian release into DIRECTORY/usr/bin, for comparisons with Corral.
# It installs nothing, does not need root, and does not change the system's package lists.
#
#   tools/host/newer-etcd.sh DIRECTORY [SUITE]         SUITE is the Debian release (default: forky)
#   PATH="DIRECTORY/usr/bin:$PATH" npx nx answers
set -euo pipefail
if [ $# -lt 1 ] || [ "${1#-}" != "$1" ]; then
  sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//;p}' "$0"
  exit 2
fi
"$(dirname "$0")/unpack-debian.sh" "$1" "${2:-forky}" 'etcd-(server|client)' etcd-server etcd-client
"$1/usr/bin/etcd" --version | head -n 1
