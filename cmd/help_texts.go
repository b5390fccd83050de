package cmd

import "github.com/zooctl/zooctl/cmd/internal/data/location"

// This file contains the texts of the help topics.

const flagsHelp = `Every command accepts these flags, before or after the command name. zooctl
connects to the ensemble given by the first of these that is set:

  1. --servers, --cluster or --context
  2. ZOOCTL_SERVERS, ZOOCTL_CLUSTER or ZOOCTL_CONTEXT; if several are set, they must agree
  3. your last 'context use', 'cluster use' or 'cluster up'
  4. 127.0.0.1:2181

A connection string is HOST:PORT,…[/chroot], or dns-srv://NAME[/chroot] for the servers in the
DNS SRV records of NAME.

You can set every global flag except --yes with an environment variable, such as
ZOOCTL_CONNECT_TIMEOUT for --connect-timeout. See 'zooctl help auth' for the password, TLS and
Kerberos flags.`

const authHelp = `Every command accepts these authentication and TLS flags. Use 'zooctl context add'
to save them under a name.

  --auth digest:@FILE      read USER:PASSWORD from a file (also for sasl)
  --auth digest:env:VAR    read USER:PASSWORD from an environment variable
  --auth digest            prompt for the credentials
  --auth kerberos          use your ticket cache
  --auth kerberos:@KEYTAB  use a keytab

zooctl does not accept passwords on the command line. Any --tls-… flag enables TLS, except the
password flags. Certificates may be in PEM, PKCS12 or JKS format.`

const patternsHelp = `A glob pattern is a PATH with wildcards that matches multiple znodes. Quote the
pattern so that your shell does not expand it to local file names.

  '/brokers/ids/*'  every child of /brokers/ids
  '/app/job-?'      ? matches any single character
  '/app/[a-k]*'     [a-k] matches one character in the range; [!a-k] negates it
  '/app/**/state'   znodes named state at any depth below /app
  '/app/**'         everything below /app
  '/app/\*'         the znode that is literally named *

"*" does not match "/". A component also matches its own text, so '/s/[::1]:8080/*' finds the
children of /s/[::1]:8080. In zooctl's shell, the names of the current znode and its ancestors are
never patterns in a PATH argument, even in an absolute one.

If a znode exists whose path is exactly the pattern, only that znode is selected. Once it is deleted,
the same path is a pattern again. For example, running rm -f '/acl/*' twice first deletes the znode
named *, and then all its siblings. Escape the wildcard, as in '/acl/\*', to repeat a command safely.`

const conditionsHelp = `'zooctl find' accepts these conditions in addition to those in 'zooctl help find'.
A znode is selected only if it meets every condition. To negate a condition, put ! before it.`

const enginesHelp = `'cluster up' and 'cluster run' can start two kinds of server, called engines. The
embedded engine is built into zooctl. The apache engine runs an installed Apache ZooKeeper and
requires Java. These flags select the engine and configure the servers.`

const locationsHelp = `A location identifies a subtree in ZooKeeper, or a copy of a subtree on disk.
cp, mv, diff, plan, apply and --seed accept these locations:

  /app               a subtree of the current ensemble
  prod:/app          a subtree in the context or local cluster named prod
  zk1:2181/app       a subtree on the given servers
  dns-srv://NAME/app a subtree on the servers in the SRV records of NAME
  @app.yaml          an export file (absolute form: @/backup/app.yaml)
  conf/              a local directory (absolute form: @/backup/conf/)
  disk:DIR           the whole tree in an Apache ZooKeeper data directory
  disk:DIR:/app      a subtree in an Apache ZooKeeper data directory

For example, /backup is a znode and @/backup/ is a local directory. In the interactive shell, a
relative path also refers to a znode. For plan, apply and --seed, the "@" is optional, and a local
file or directory takes precedence over a znode with the same path. Write :/app to refer to the
znode explicitly. The slash after a context is required: prod:app is a local directory.

A disk: location is read-only, so it cannot be a destination or be used with mv. Its ephemeral
znodes are skipped, except when diff compares two data directories. See 'zooctl help disk' for the
forms of DIR. If the transaction logs are complete, --at reads the tree at an earlier point in time:

  --at ZXID|TIME      the tree as of that zxid or time
  --at before-delete  a subtree just before its last recursive delete began

` + location.PointHelp + `

--seed copies the znodes from a location into a new ensemble, without changing the source. ACLs are
copied too, but the new servers enforce them only if you pass --super.`

const runningJobsHelp = `zooctl lets CMD run only while it holds the lock, permit, leadership or work
item for CMD. A job consists of CMD and, on Linux, all its descendant processes. zooctl forwards
signals to the job, and releases the lock or other resource only after the job has exited.

If the session is lost, zooctl stops the job before another client can take over. Each process
receives SIGTERM, followed by SIGKILL after the grace period (--grace). If zooctl itself is killed,
a watchdog process stops the job in the same way and then releases the lock immediately. A job
started by 'group join' holds no lock, so it keeps running after a lost session.

--leftovers controls what happens to processes that are still running after CMD exits:

  fail   terminate them after --grace, and change exit code 0 to 1; leave daemons running
  warn   like fail, but keep the exit code
  kill   like warn, but also terminate daemons
  wait   wait for all remaining processes to exit
  leave  leave all remaining processes running

A daemon is a process that has left CMD's process group or, if CMD has failed, its session. With
fail, 'elect run' and 'pool shard' terminate daemons too, which does not change the exit code.

On Linux, a process that reads a daemon's output through a pipe is a daemon too. With fail, warn and
kill, a sleep that nothing waits for is killed at once, which does not change the exit code either.

--on-suspend controls what happens while zooctl has no contact with ZooKeeper but the session may
still be alive:

  wait   keep the job running
  stop   pause the job with SIGSTOP
  term   terminate the job with SIGTERM

--signal-scope controls who receives a forwarded SIGHUP, SIGUSR1 or SIGUSR2. It has no effect on
queue and pool commands, which do not forward these signals.

  command  only CMD, so that a reload does not kill its child processes
  group    CMD's process group`

const manualURL = "https://github.com/zooctl/zooctl/tree/main/docs"

const manualHelp = `The manual has a tutorial, guides for common tasks, and the reference. It is in the docs
directory of zooctl's source code:

  ` + manualURL

const deploymentHelp = `The deployment guide has systemd units, a Kubernetes manifest and Prometheus alert
rules that you can copy. It also covers load balancers and read-only file systems:

  https://github.com/zooctl/zooctl/blob/main/docs/guides/deployment.md

Under systemd, start from an example unit. With systemd's defaults, a stopped service counts as
failed, and one job that runs out of memory stops its whole worker.

In Kubernetes, copy zooctl into your image and make it the container's command. Use 'elect run
--rejoin' in a Deployment, and 'lock run --once-per' in a CronJob. zooctl can run as PID 1.`

const onceHelp = `'lock run' can skip a job that has already succeeded on any machine. You can
therefore put the same command in every machine's deployment script or crontab.

  --once          skip the job if it has ever succeeded, as for a migration
  --once-per 12h  skip the job if it has succeeded in the current period, as for a daily job

When zooctl skips a job, it reports on stderr which machine ran the job, and exits with code 0 or
--skip-exit-code. If a job fails or is interrupted, the next machine runs it again, and 'zooctl
status' reports the failure. A job counts as interrupted if zooctl receives SIGTERM, SIGINT or
SIGQUIT, if you press Ctrl-C, or if the job exits within a second of SIGHUP. If such a job exits with
code 0, zooctl exits with 128 plus the signal number. To record a job as done by hand, run 'true' in
its place.

With --once-per, a job that failed only because zooctl had to terminate processes that it left
behind is not repeated in its period. zooctl exits with code 1 until you delete PATH.tried.

The period starts when the first machine attempts the job. The job can run again after 90% of the
period (10 h 48 min for 12h), so that a cron job that starts slightly early is not skipped.

Set the period to about half the time between scheduled runs. A manual run starts a period too, so
with 1d, catching up in the morning would make zooctl skip the next night's job. All machines must
attempt the job within 90% of the period, so schedule it for the same moment in every time zone.

zooctl records the success in the znode PATH.done. Delete that znode to run the job again. If the
znode is not writable, the job does not start. If ZooKeeper fails after the job finishes but before
the success is recorded, zooctl exits with code 74 (outcome unknown) and the job will run again. For
jobs with several locks, each combination of lock paths has its own record.

--history N stores the start time, host, duration and status of the last N runs in PATH.history.
List the runs with 'zooctl lock ls PATH --history'. Nothing is recorded if the job is skipped or its
command is not found. If the history cannot be written, zooctl prints a warning and still runs the
job.`

const fencingHelp = `A write can arrive after the writer has lost its lock. For example, the writer's
machine was paused, a request was still in flight, or a container was stopped together with zooctl's
watchdog process. No lock client can prevent such late writes, so the system that receives them must
reject them:

  ZooKeeper      write with zooctl --fenced, which exits with code 79 if the lock was lost
  other systems  send ZOOCTL_FENCE with each write, and reject any token lower than the last one accepted

A job that holds a lock, permit or leadership receives these environment variables. If the job holds
several locks, the values for each lock are on separate lines.

  ZOOCTL_FENCE      the fencing token, which increases with each new holder
  ZOOCTL_LOCK_PATH  the lock path
  ZOOCTL_LOCK_NODE  the holder's znode
  ZOOCTL_SERVERS    the connection string

Tokens are zxids (transaction IDs), so they can decrease after you restore a backup or migrate to
another ensemble. Reset the stored tokens when you do either.

If the receiving system cannot check fencing tokens, pass --lock-delay to 'lock run' or 'lock hold'.
After a holder loses the lock, the next holder then waits for the given time so that pending writes
can finish. Every client of the lock must pass the flag. zooctl uses the znode PATH.held to detect a
lost lock.`

const workersHelp = `'queue work' and 'pool worker' run CMD for each item or task, and pass the item
on stdin. With -I {}, the item replaces {} in the arguments instead, and stdin is empty, as in xargs.
A worker rejects a plain argument with braces that it would not replace, such as {} or {.}. To pass
them unchanged, put the command in a script file. Braces in the code after 'sh -c' get only a notice.

CMD's exit code determines what happens to the item:

  0      success: the item is done
  75     temporary failure: the item is retried later
  65     bad input: the item is marked dead and is not retried
  other  failure or signal: the item is retried up to the attempt limit

If CMD exits with code 0 but leaves processes that zooctl has to terminate, the item is marked dead.

CMD receives these environment variables:

  ZOOCTL_ITEM        the input, unless it contains a NUL or exceeds 128 KiB
  ZOOCTL_TRY         the attempt number, starting at 1
  ZOOCTL_SLOT        a number from 1 to the -j value, unique among the worker's running commands
  ZOOCTL_SERVERS     the connection string
  ZOOCTL_QUEUE_PATH  the queue's path (queues only)
  ZOOCTL_QUEUE_NODE  the item's path, which is never reused (queues only)
  ZOOCTL_TASK        the task name (pools only)
  ZOOCTL_FENCE       a fencing token that grows with each attempt (pools only)

Delivery is at-least-once, so CMD should be idempotent. If a worker dies or loses its session, its
items go to other workers, even if they were partly processed. A worker that loses its session
terminates its commands and then rejoins.

A failed item is retried after a pause that starts at one second and doubles. Retries rotate among
the workers, but the first may run on the same worker. If items fail on one worker but succeed on
others, 'zooctl status' reports that worker, and the worker receives less work until it succeeds
again. If CMD cannot start, the worker returns its items without counting an attempt, and exits with
code 126 (not executable) or 127 (not found).

With --health, a worker takes new items only while its last check has passed. Running commands
continue. 'zooctl status' shows a paused worker as failing, and no retry waits for it.

With --line-buffer, --group or --prefix, buffered output beyond 256 KiB is stored in a temporary
file. --prefix shows at most the first KiB of the item. --group omits the stdout of an attempt whose
item runs again.

On the first SIGTERM or SIGINT, a worker stops taking items, waits for its running commands, and
exits with code 0. A second signal terminates the commands. If the signal goes to all of the
worker's processes, as when systemd stops a whole unit, the item is returned whatever CMD's exit
code, and the attempt is not counted. An attempt that ends in SIGKILL does count, unless zooctl sent
that signal.

With --until-empty, a signalled worker exits with code 1 if its queue has a new dead letter, and
with code 0 if no work remains. Otherwise it terminates itself with the signal, which a shell
reports as 128 plus the signal number.`

const outputHelp = `Output is formatted for people on a terminal, and for scripts when piped. Use -o
to get JSON or YAML.

On a terminal, tables are shortened to fit the window unless you pass -o wide. Long output from an
interactive command is shown in $ZOOCTL_PAGER, $PAGER or less. Set PAGER=cat to disable paging.
Piped output contains every row with tab-separated columns, and values are written byte for byte.

-o json prints one JSON document, and -o yaml prints the same data as YAML. Because jq and
JavaScript round large numbers, each zxid and session ID is also provided in a string field, such as
czxid_hex.

These commands print one line of JSON, or one YAML document, for each event:

  watch, elect watch, group watch, top, cluster logs, disk log, diff, plan, apply --dry-run, apply --watch, import --dry-run, cp --dry-run, mv --dry-run, pool submit, pool wait --follow, pool status --follow, status --follow, queue pop, proxy

'export' prints the export file format, which in JSON has one line per znode. 'help' and
'completion' always print text. When zooctl runs your command, stdout carries only that command's
output. Commands that have no result print nothing.`

const exitCodesHelp = `All commands share these exit codes. A command's help page lists only the
codes that have a specific meaning for that command.
`
