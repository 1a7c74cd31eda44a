#!/usr/bin/env bash
# Publishes one part of a release. .github/workflows/release.yml calls it for a tag such as v0.6.0:
#   publish.sh name       checks that npm will accept the package, before anything is published
#   publish.sh archives   builds the archives, and creates a GitHub release with them
#   publish.sh image      builds the cluster image for this host's architecture, and pushes it to ghcr.io
#   publish.sh images     combines the images of all architectures under one tag
#   publish.sh package    publishes the npm package with provenance
# npm can trust a workflow only for a package that already exists. So the repository owner creates the
# package once, from a fresh clone and logged in to npm:
#   GITHUB_REPOSITORY=OWNER/NAME publish.sh first
set -euo pipefail
cd "$(dirname "$0")/../.."

# The package name on npm, where `corral` belongs to another project. The command, the tarballs and git
# URLs still use the name `corral`.
npm_name=corral-cluster

version=$(sed -n 's/^  "version": "\(.*\)",$/\1/p' package.json)
if [ "${1-}" != first ] && [ "${GITHUB_REF_NAME-}" != "v$version" ]; then
  echo "the tag must be v$version to match package.json, but it is ${GITHUB_REF_NAME-missing}" >&2
  exit 1
fi
: "${GITHUB_REPOSITORY:?set it to the GitHub repository, as OWNER/NAME}"
image=ghcr.io/${GITHUB_REPOSITORY,,}/cluster
repository=git+https://github.com/$GITHUB_REPOSITORY.git

fail() {
  echo "$*" >&2
  exit 1
}

check_name() {
  local output versions
  if ! output=$(npm view "$npm_name" repository.url --loglevel=error 2>&1); then
    [[ $output == *E404* ]] || fail "$output"
    fail "$npm_name does not exist on npm yet. Create it with \"tools/release/publish.sh first\" (docs/development/build-test-release.md, Releases)"
  fi
  [[ ${output,,} == *"${repository,,}"* ]] ||
    fail "$npm_name on npm belongs to another project (${output:-no repository}). Change npm_name in tools/release/publish.sh"
  versions=$(npm view "$npm_name" versions --json)
  [[ $versions != *"\"$version\""* ]] || fail "version $version of $npm_name is already published on npm"
}

prepare_manifest() {
  # npm checks that repository.url matches the repository in the provenance statement.
  npm pkg set "name=$npm_name" "repository.url=$repository"
  npm pkg delete private
}

log_in() {
  docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
}

case "${1-}" in
  name)
    check_name
    ;;
  archives)
    npm run release
    gh release create "v$version" --verify-tag --generate-notes release/corral-"$version"-*.tar.xz
    ;;
  image)
    log_in
    npx --no-install corral image build cluster
    docker tag corral/cluster "$image:$version-$(uname -m)"
    docker push "$image:$version-$(uname -m)"
    ;;
  images)
    log_in
    docker buildx imagetools create --tag "$image:$version" --tag "$image:latest" \
      "$image:$version-x86_64" "$image:$version-aarch64"
    ;;
  package)
    prepare_manifest
    npm publish --provenance --access public
    ;;
  first)
    prepare_manifest
    npm pkg set "version=$version-first"
    npm publish --tag first --access public
    ;;
  *)
    echo "usage: $0 name|archives|image|images|package|first" >&2
    exit 2
    ;;
esac
