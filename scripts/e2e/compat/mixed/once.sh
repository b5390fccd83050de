# A job that succeeded under one version is skipped by the other. A failed job runs again.
check() {
  exits 1 "$A" lock run "$@" -- false
  prints first "$B" lock run "$@" -- echo first
  prints '' "$A" lock run "$@" -- echo again
}
check /daily --once-per 24h
check /daily-a /daily-b --once-per 24h
check /once --once
check /once-b /once-a --once

# A record from an earlier period does not block the job, whichever release wrote it.
"$A" create /late-a.done '{"began":"2001-02-03T04:05:06Z","who":"db1:7"}'
check /late-a /late-b --once-per 24h

# Jobs that share their first lock have separate records.
check /shared /x --once-per 24h
check /shared --once-per 24h
check /shared /y --once-per 24h
prints '' "$B" lock run /shared --once-per 24h -- echo again

# A run that one version has cut short keeps the other from repeating the job in the same period.
exits 1 "$A" lock run /cut --once-per 36500d --grace 100ms -- sh -c 'tail -f /dev/null &'
"$B" status /cut | grep 'exit code 1'
exits 1 "$B" lock run /cut --once-per 36500d -- touch repeated
[ ! -e repeated ]
