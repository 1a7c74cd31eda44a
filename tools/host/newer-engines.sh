#!/usr/bin/env bash
# Bootstraps a newer Debian release with its Docker and Podman in DIRECTORY, for other-engine.sh. It needs root and
# mmdebstrap, and installs nothing on the host.
#
#   tools/host/newer-engines.sh DIRECTORY [SUITE]    SUITE is the Debian release (default: forky)
#   export CORRAL_TEST_ENGINES=DIRECTORY
set -euo pipefail
if [ $# -lt 1 ] || [ "${1#-}" != "$1" ]; then
  sed -n '2,/^set/{/^set/d;s/^# \{0,1\}//;p}' "$0"
  exit 2
fi
# shellcheck disable=SC2016
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Created-By: Packages' | grep '/debian/$' | head -n 1 || true)
options=(--variant=essential --keyring=/usr/share/keyrings/debian-archive-keyring.gpg --dpkgopt=force-unsafe-io)
# mmdebstrap does not read the host's apt configuration, which the mirror may need.
while read -r setting; do options+=("--aptopt=$setting"); done < <(apt-config dump | grep -E '^Acquire::(Check-|https?::Proxy)')
# The standalone sysusers spares the installation of systemd. Podman only recommends the last three packages.
packages=(systemd-standalone-sysusers docker.io docker-cli docker-buildx podman aardvark-dns catatonit nftables)
mmdebstrap --quiet "${options[@]}" "--include=${packages[*]}" "${2:-forky}" "$1" "${mirror:-http://deb.debian.org/debian/}"
dpkg-query --admindir="$1/var/lib/dpkg" --show docker.io podman
