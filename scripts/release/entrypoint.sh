#!/bin/bash
# The entry point of the server image. It runs a shell or a script, as other ZooKeeper images do. All other arguments
# go to zooctl, because names such as ls and watch are also zooctl commands.
if file=$(type -P -- "${1-}") && [ -x "$file" ]; then
  case $file in */sh | */bash | *.sh) exec "$@" ;; esac
  if read -r -n 2 start <"$file" && [ "$start" = '#!' ]; then exec "$@"; fi
fi
exec /zooctl "$@"
