#!/bin/sh
# Starts the Chromium that `cargo xtask test page` unpacks where none is installed. It is copied beside it.
root=$(dirname "$(readlink -f "$0")")
libraries=$(find "$root" -name '*.so*' -exec dirname {} + | sort -u | paste -s -d :)
export LD_LIBRARY_PATH="$libraries" XDG_DATA_HOME="$root/usr/share"
exec "$root/usr/lib/chromium/chromium" "$@"
