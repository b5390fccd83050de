package cmd

const sweepHelp = `A sweep finds bugs in the way a program handles broken connections:

  zooctl cluster run --sweep -- python check_counter.py

zooctl runs the command once to record its requests. For each request, zooctl then reruns the
command on a fresh ensemble and drops that request or its reply. For each failed run, it prints the
request, the fault, the command's output and a command line that reproduces the failure. A run in
which the fault was never triggered is reported as missed.

The command should allow connection errors and check an invariant, such as "no job runs twice".
Otherwise most failures are false alarms. The code under test must connect to ZK_HOSTS or
ZOOCTL_SERVERS. Setup and checks can bypass the faults through ZOOCTL_DIRECT_SERVERS.

--sweep=RULE selects the faults and requests, and may be repeated. RULE is a fault rule without a
frequency; see 'zooctl help faults'. The default rules are "lose-reply" and "lose-request write".

  zooctl cluster run --sweep='lose-reply write /app/**' -- ./check
  zooctl cluster run --sweep --sweep=expire -- ./check

A run that hangs is terminated and counts as a failure. The time limit is derived from the first run,
and --timeout overrides it. Ctrl-C stops the sweep and prints the results so far.`
