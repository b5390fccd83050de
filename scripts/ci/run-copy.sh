#!/bin/sh
# run-copy.sh PROGRAM ARG… runs a copy of a test binary, for 'go test -exec'. Tests execute their own binary thousands
# of times. The linker leaves the file fragmented in Linux's page cache, and a copy starts about 20% faster.
cat "$1" >"$1.copy" && chmod +x "$1.copy" && mv "$1.copy" "$1" && exec "${0%/*}/kill-leftovers.sh" "$@"
