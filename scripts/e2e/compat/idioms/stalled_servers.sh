# A producer retries after exit code 75, and a monitor needs to know which server hangs.
zooctl queue push /q first
zooctl proxy --quiet --fault 'delay 5s write' -- zooctl --timeout 2s queue push /q second
zooctl queue len /q
zooctl rm -r /q
zooctl cluster run -n 3 -- sh -c 'zooctl cluster pause 3 >/dev/null
  zooctl -z "${ZOOCTL_SERVERS%,*}" --connect-timeout 30s create /serving >/dev/null
  zooctl doctor --timeout 5s | grep -qF "${ZOOCTL_SERVERS##*,}" && echo named
  zooctl cluster resume 3 >/dev/null'
