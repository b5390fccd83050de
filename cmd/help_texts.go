package cmd

import "github.com/zooctl/zooctl/cmd/internal/data/location"

// This file contains the texts of the help topics.

const flagsHelp = `Every command takes these flags, before or after its name. zooctl picks the ensemble in this order:

  1. --servers, --cluster or --context
  2. ZOOCTL_SERVERS, ZOOCTL_CLUSTER or ZOOCTL_CONTEXT
  3. your last 'context use', 'cluster use' or 'cluster up'
  4. 127.0.0.1:2181

Each flag but --yes has a variable, such as ZOOCTL_CONNECT_TIMEOUT for --connect-timeout.
'zooctl help auth' has the flags for passwords, TLS and Kerberos.`

const authHelp = `Every command can log in and use TLS. 'zooctl context add' stores these flags under a name.

  --auth digest:@FILE      read USER:PASSWORD from a file; sasl works the same
  --auth digest:env:VAR    read it from a variable
  --auth digest            ask for it
  --auth kerberos          use your ticket cache
  --auth kerberos:@KEYTAB  use a keytab

Passwords on the command line are refused. Each --tls-… flag turns TLS on, except those for the key and
the passwords. Certificates may be PEM, PKCS12 or JKS.`

const patternsHelp = `A pattern is a PATH that selects many znodes. Quote it, or your shell may replace it with names of
local files.

  '/brokers/ids/*'  every child of /brokers/ids
  '/app/job-?'      one character in the place of ?
  '/app/[a-k]*'     one character of a set; [!a-k] is one outside it
  '/app/**/state'   state, at any depth below /app
  '/app/**'         everything below /app
  '/app/\*'         the znode that is named *

"*" stays within one name. If a znode has the pattern as its exact path, such as /s/[::1]:8080, that
znode is meant.`

const locationsHelp = `A location is a subtree, or a copy of one. cp, mv, diff, plan, apply and --seed take locations:

  /app               a subtree of the current ensemble
  prod:/app          a subtree of the context or local cluster prod
  zk1:2181/app       a subtree on these servers
  @app.yaml          an exported file; with its full path, @/backup/app.yaml
  conf/              a folder; with its full path, @/backup/conf/
  disk:DIR           the tree in a data directory of Apache ZooKeeper
  disk:DIR:/app      a subtree of that

So /backup is a znode, and @/backup/ is a local folder. At the prompt of the shell, a relative name is a
znode too. plan, apply and --seed need no "@": there, a local file or folder wins over a znode with the same
path, and :/app always means the znode.

disk: can only be a source, and not of mv. It has no ephemeral znodes, except in a diff of two data
directories. 'zooctl help disk' explains DIR. If the logs are complete, --at goes back in time:

  --at ZXID|TIME      the tree as it was then
  --at before-delete  a subtree just before its last recursive delete began

` + location.PointHelp + `

--seed fills a new ensemble from a location, which it only reads. It copies the ACLs, but the servers
enforce them only with --super.`

const runningJobsHelp = `zooctl runs CMD no longer than it holds the lock, permit, leadership or item that CMD needs. The job
is CMD and, on Linux, all its descendants. Signals to zooctl go to the job, and zooctl releases what it
holds only after the job has ended.

If the session is lost, each process gets SIGTERM, and SIGKILL after --grace, before another client can
take over. If zooctl itself is killed, its watchdog process ends the job in the same way and then frees
the lock at once. A member of a group holds nothing, so its job outlives a lost session.

When CMD exits by itself, --leftovers decides about the processes that remain:

  warn   end CMD's process group after --grace; name daemons and let them live
  kill   the same, but end the daemons too
  wait   wait for all of them
  leave  let all of them live

While zooctl cannot confirm its session, and before it is lost, --on-suspend decides:

  wait   keep the job running
  stop   pause it with SIGSTOP
  term   end it with SIGTERM`

const onceHelp = `'lock run' can skip a job that has already succeeded, on any machine. So every machine can have the same
line in its deployment script or crontab.

  --once         succeed once, as a migration must
  --once-per 1d  succeed once per period

A skipped job exits with 0, or with --skip-exit-code, and stderr names the machine that did the work. A job
that fails or is interrupted has not succeeded: the next machine runs it, and 'zooctl status' reports the
failure. A job counts as interrupted, even if it exits with 0, after SIGTERM, SIGINT or SIGQUIT to zooctl,
and if it exits within a second of SIGHUP.

The period starts when the first machine tries the job. The job can run again after nine tenths of it,
21 h 36 min for 1d, so that a cron job that starts a little early is not skipped.

The znode PATH.done records the success; delete it to run the job again. If that znode is not writable,
the job does not start. If the servers fail between the job and its record, zooctl exits with 74, and the
job will run again. Each set of several lock paths has its own record.

--history N keeps the start, host, duration and status of the last N runs in PATH.history.
'zooctl lock ls PATH --history' lists them. Skipped jobs and missing commands leave no entry. If the
history cannot be written, zooctl warns and runs the job.`

const fencingHelp = `A former holder of a lock can still write late: its machine was paused, a request was on its way, or its
container ended together with the watchdog. No client can prevent that, so the target must reject late
writes.

  ZooKeeper      run zooctl with --fenced; it exits with 79 once the lock is lost
  other targets  send ZOOCTL_FENCE with each write, and refuse a smaller one than the last

A job under a lock, permit or leadership has these variables. With several locks, each is on a line of
its own.

  ZOOCTL_FENCE      the fencing token, greater than that of every earlier holder
  ZOOCTL_LOCK_PATH  the path of the lock
  ZOOCTL_LOCK_NODE  the holder's znode
  ZOOCTL_SERVERS    the ensemble

If the target cannot check tokens, use --lock-delay of 'lock run' or 'lock hold': after a holder was lost,
the next one first waits for its work to drain. Every client of the lock needs the flag. It uses the
znode PATH.held.`

const workersHelp = `'queue work' and 'pool worker' run CMD once for each item or task, and pass it on stdin. With -I {} it
also replaces {} in the arguments, as in xargs; --no-stdin gives CMD /dev/null. The exit status of CMD
decides what happens next:

  0      done
  75     not now: try it again later
  65     bad input: it is dead at once
  other  failed, also by a signal: try it again, until it has no tries left

CMD has these variables:

  ZOOCTL_ITEM        the input, unless it has a NUL or more than 128 KiB
  ZOOCTL_TRY         the number of this try, from 1
  ZOOCTL_SLOT        1 to -j; no other running command of the worker has the same
  ZOOCTL_SERVERS     the ensemble
  ZOOCTL_QUEUE_PATH  in a queue, its path
  ZOOCTL_QUEUE_NODE  in a queue, the item's path, which is never used again
  ZOOCTL_TASK        in a pool, the name of the task
  ZOOCTL_FENCE       in a pool, a number greater than that of every earlier try

If a worker dies or loses its session, other workers get its items, perhaps half done. So CMD must cope
with the same input twice. A worker that loses its session ends its commands first, and then rejoins.

A failed item goes to another worker, if there is one. A worker whose failures succeed elsewhere gets
little work until it succeeds again, and 'zooctl status' names it. If CMD cannot start, the worker gives its
items back untried, and exits with 126 or 127.

With --line-buffer, --group or --prefix, output that must wait goes to a temporary file beyond 256 KiB.
--prefix shows the first KiB of the item.

After the first SIGTERM or SIGINT, a worker takes nothing new, waits for its commands, and exits with 0.
The second signal ends the commands. If a signal also reaches CMD and makes it fail, as when systemd
stops a whole unit, the attempt does not count.`

const outputHelp = `Every command prints for people on a terminal, for scripts in a pipe, and JSON or YAML with -o.

On a terminal, tables fit the window, and -o wide shows them whole. A long answer to a typed command goes to
$ZOOCTL_PAGER, $PAGER or less; PAGER=cat turns that off. A pipe gets every row, with tabs between the cells,
and the exact bytes of values.

-o json prints one document, and -o yaml the same data. jq and JavaScript round large numbers, so each zxid
and session id also comes as a string, such as czxid_hex.

These commands print one line of JSON, or one YAML document, for each event:

  watch, elect watch, group watch, top, cluster logs, disk log, diff, plan, apply --dry-run, apply --watch, import --dry-run, cp --dry-run, mv --dry-run, pool submit, pool wait --follow, pool status --follow, status --follow, queue pop, proxy

'export' prints its file format, which in JSON is a line for each znode. 'help' and 'completion' print
text. A command that runs a program leaves stdout to it, and one without an answer prints nothing.`

const exitCodesHelp = `All commands share these exit codes. The page of a command lists only those that have a special meaning there.
`
