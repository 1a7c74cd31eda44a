#!/usr/bin/env bash
# Runs a command as a newcomer on a stock Ubuntu would: as an unprivileged user with umask 002,
# without user namespaces, without access to Docker, and with the `node` that is first on PATH.
#   newcomer.sh DIRECTORY COMMAND...
# DIRECTORY/clone becomes the user's working directory, and the user's other files go next to it.
# Needs root. The user exists only in namespaces of this script, which have no network, so npm
# installs from the caller's cache.
set -euo pipefail

if [ "$$" != 1 ]; then
  exec unshare --mount --net --pid --fork --kill-child --mount-proc "$0" "$@"
fi

dir=$1
shift
uid=54321
home=/home/newcomer
ip link set lo up

# The caller's Node, npm and cache may be in a directory that other users cannot enter.
mkdir -p "$dir"/{node/bin,node/lib,node/npm,.npm/_cacache/content-v2}
cache=$(npm config get cache)/_cacache
# npm rewrites the index of its cache even when it only reads a package.
cp -r "$cache/index-v5" "$dir/.npm/_cacache"
cp "$(command -v node)" "$dir/node/bin/node"
ln -s ../npm/bin/npm-cli.js "$dir/node/bin/npm"
ln -s ../npm/bin/npx-cli.js "$dir/node/bin/npx"
printf 'offline=true\nregistry=%s\n' "$(npm config get registry)" >"$dir/.npmrc"
{ cat /etc/passwd && echo "newcomer:x:$uid:$uid::$home:/bin/bash"; } >"$dir/passwd"
{ cat /etc/group && echo "newcomer:x:$uid:"; } >"$dir/group"
chmod -R g+w "$dir/clone"
chown -R "$uid:$uid" "$dir"
mkdir -m 1777 "$dir/tmp"
mount --bind -o ro "$(dirname "$(readlink -f "$(command -v npm)")")/.." "$dir/node/npm"
# A distribution's Node may look for its libraries relative to its own location.
node_lib=$(dirname "$(readlink -f "$(command -v node)")")/../lib
[ ! -d "$node_lib" ] || mount --bind -o ro "$node_lib" "$dir/node/lib"
mount --bind -o ro "$cache/content-v2" "$dir/.npm/_cacache/content-v2"

# The kernel denies user namespaces to every process in a chroot, so no setting of the host has to change.
mount --rbind / /mnt
mount -t tmpfs -o mode=755 none /mnt/home
mkdir "/mnt$home"
mount --rbind "$dir" "/mnt$home"
mount --bind "$dir/passwd" /mnt/etc/passwd
mount --bind "$dir/group" /mnt/etc/group
mount --bind "$dir/tmp" /mnt/tmp

umask 002
# This shell stays as process 1, to reap orphans. Its exit kills whatever the command left running.
chroot --userspec "$uid:$uid" --groups "$uid" /mnt env -i -C "$home/clone" \
  HOME=$home USER=newcomer LOGNAME=newcomer SHELL=/bin/bash LANG=C.UTF-8 NO_COLOR=1 \
  PATH=$home/node/bin:/usr/local/bin:/usr/bin:/bin "$@" || exit
