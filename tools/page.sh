#!/bin/sh
# page.sh [check]: builds the page anew if its source is not what node/web/client/dist was built from. With "check" it fails then, and
# needs no Node.js.
set -eu
cd "$(dirname "$0")/../node/web/client"

source=$(find index.html recording.html watch.html NOTICES.txt package.json package-lock.json tsconfig.json vite.config.ts src -type f -print0 | LC_ALL=C sort -z |
	xargs -0 sha256sum | sha256sum | cut -c 1-64)
[ "$source" != "$(cat dist.sha256)" ] || exit 0
if [ "${1-}" = check ]; then
	echo "node/web/client/dist is not what its source gives: make page builds it, commit it too" >&2
	exit 1
fi
make -s -C ../../.. node/web/client/node_modules/.package-lock.json
npm run build
echo "$source" >dist.sha256
