# What one program has done, the other does not do again. What has failed, it does.
check() {
  exits 1 "$A" lock run "$@" -- false
  prints first "$B" lock run "$@" -- echo first
  prints '' "$A" lock run "$@" -- echo again
}
check /daily --once-per 24h
check /daily-a /daily-b --once-per 24h
if since 5b216d0; then
  check /once --once
  check /once-b /once-a --once
fi

# The record of an earlier period, by any release, gives way.
"$A" create /late-a.done '{"began":"2001-02-03T04:05:06Z","who":"db1:7"}'
check /late-a /late-b --once-per 24h

# Jobs that share their first lock stay apart where both programs can tell them apart.
if since 44c269e; then
  check /shared /x --once-per 24h
  check /shared --once-per 24h
  check /shared /y --once-per 24h
  prints '' "$B" lock run /shared --once-per 24h -- echo again
fi
