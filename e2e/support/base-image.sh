#!/usr/bin/env bash
# The steps of base-image.ts that hold a lock, because concurrent test runs share one Docker daemon.
#   base-image.sh build IMAGE NODE NPM_DIR SUITE   builds IMAGE if it is missing
#   base-image.sh lease IMAGE NAME                 tags IMAGE as NAME until standard input ends
set -euo pipefail
label=io.corral.test.base

exists() { docker image inspect "$1" >/dev/null 2>&1; }

# Images that are built on the substitute inherit its label.
is_substitute() { [ "$(docker image inspect -f "{{index .Config.Labels \"$label\"}}" "$1" 2>/dev/null)" = yes ]; }

# Opens a lock file as descriptor 9. It is not in TMPDIR, because each test run has its own.
open_lock() {
  local file=/tmp/corral-base-image-${1//[^a-z0-9]/-}.lock
  [ -e "$file" ] || touch "$file"
  exec 9<"$file"
}

# Reproduces what sets the official image apart from a minimal Debian: Node in /usr/local, a user with
# UID 1000, no documentation, a policy against starting services, an entry point and a command.
build() {
  local image=$1 node=$2 npm_dir=$3 suite=$4
  open_lock build
  flock 9
  if exists "$image"; then return; fi
  work=$(mktemp -d /tmp/corral-base-image-XXXXXX)
  trap 'rm -rf "$work"' EXIT
  chmod 755 "$work"
  TMPDIR=$work PATH=/usr/sbin:/usr/bin:/sbin:/bin:$PATH mmdebstrap --variant=minbase --include=libatomic1 \
    --dpkgopt=force-unsafe-io --dpkgopt=path-exclude=/usr/share/{doc,groff,info,locale,man}/'*' \
    --keyring=/usr/share/keyrings/debian-archive-keyring.gpg \
    --aptopt='Acquire::Languages "none"' "$suite" "$work/debian.tar"
  cp "$node" "$work/node"
  cp -rL "$npm_dir" "$work/npm"
  cat >"$work/Dockerfile" <<'EOF'
FROM scratch
ADD debian.tar /
COPY node /usr/local/bin/
COPY npm /usr/local/lib/node_modules/npm
RUN useradd -m -U -u 1000 -s /bin/bash node && rm -rf /usr/share/man/* \
  && for name in npm npx; do ln -s ../lib/node_modules/npm/bin/$name-cli.js /usr/local/bin/$name; done \
  && printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d
ENTRYPOINT ["env"]
CMD ["node"]
EOF
  docker build --force-rm --label "$label=yes" --tag "$image" "$work"
}

lease() {
  local image=$1 name=$2
  # A build on the substitute moves `latest` away from the developer's node image.
  local latest=corral/node:latest saved=corral-test/previous-node:${2//[^a-z0-9]/-}
  open_lock "$name"
  flock --shared 9
  exists "$name" || docker tag "$image" "$name"
  if exists "$latest" && ! is_substitute "$latest"; then docker tag "$latest" "$saved"; fi
  # In a subshell, so that this shell survives SIGPIPE if the test has already died.
  (echo ready) || true
  exec >/dev/null
  cat
  # Only the last holder gets the exclusive lock.
  flock --unlock 9
  flock --nonblock 9 || return 0
  if is_substitute "$name"; then docker rmi "$name"; fi
  if is_substitute "$latest"; then
    if exists "$saved"; then docker tag "$saved" "$latest"; else docker rmi "$latest"; fi
  fi
  if exists "$saved"; then docker rmi "$saved"; fi
}

"$@"
