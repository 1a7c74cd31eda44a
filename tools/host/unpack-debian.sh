#!/usr/bin/env bash
# Unpacks packages from another Debian release into DIRECTORY. Of the listed packages and their dependencies, only those
# whose names match PATTERN are unpacked. It installs nothing, does not need root, and does not change the system's
# package lists.
#
#   tools/host/unpack-debian.sh DIRECTORY SUITE PATTERN PACKAGE...
set -euo pipefail
if [ $# -lt 4 ] || [ "${1#-}" != "$1" ]; then
  sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//;p}' "$0"
  exit 2
fi
mkdir -p "$1"
directory=$(cd "$1" && pwd)
suite=$2 pattern=$3
shift 3
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' | grep '/debian/$' | head -n 1 || true)
keys=/usr/share/keyrings/debian-archive-keyring.gpg
echo "deb [signed-by=$keys] ${mirror:-http://deb.debian.org/debian/} $suite main" >"$work/sources.list"
mkdir -p "$work/lists/partial" "$work/cache/archives/partial" "$work/packages"
# Use an empty dpkg status file, so that packages installed on the host do not satisfy any dependency.
touch "$work/status"
# When it runs as root, apt downloads as an unprivileged user, which needs to read these files.
chmod -R a+rX "$work"
options=(-qq -o "Dir::Etc::sourcelist=$work/sources.list" -o Dir::Etc::sourceparts=- -o "Dir::State::status=$work/status"
  -o "Dir::State::lists=$work/lists" -o "Dir::Cache=$work/cache" -o APT::Sandbox::User=)

apt-get "${options[@]}" update
names=$(apt-get "${options[@]}" --simulate --no-install-recommends install "$@" |
  awk '$1 == "Inst" { print $2 }' | grep -Ex "$pattern")
# shellcheck disable=SC2086
(cd "$work/packages" && apt-get "${options[@]}" download $names)
for package in "$work"/packages/*.deb; do dpkg -x "$package" "$directory"; done
