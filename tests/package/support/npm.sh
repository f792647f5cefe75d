#!/bin/bash
# npm for a pipeline's jobs. `npm ci` would take half of each job, so it runs once for each lock file. Later jobs get a copy of its result.
set -euo pipefail
tools=$(dirname "$0")
PATH=${PATH/"$tools:"/}
[ "$*" = ci ] || exec npm "$@"

saved=$tools/installed-$(cat package.json package-lock.json | sha256sum | cut -c1-16)
if [ -d "$saved" ]; then
  rm -rf node_modules
  cp --archive --link "$saved" node_modules
else
  npm ci
  cp --archive --link node_modules "$saved"
fi
