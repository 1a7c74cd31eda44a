#!/bin/sh
# Builds Corral. The nx targets call this script, and so does `npm ci`, which would be slower through nx.
#
#   tools/build/build.sh compile     compiles the packages, and bundles the web pages
#   tools/build/build.sh bundle      also bundles the programs that a clone runs
#   tools/build/build.sh package     also builds dist/, the code of the npm package
set -eu
cd "$(dirname "$0")/../.."

node tools/build/clean-stale.js
node node_modules/typescript/bin/tsc -b --checkers 1
node tools/build/record-commit.js
node tools/build/bundle-page.js
case $1 in
  bundle) node tools/build/bundle.js ;;
  package)
    node tools/build/bundle.js &
    node tools/build/package.js
    wait $!
    ;;
esac
