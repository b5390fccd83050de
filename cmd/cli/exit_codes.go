package cli

import (
	"context"
	"errors"
	"os/exec"
	"syscall"

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/cmd/internal/gate"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/content"
	"github.com/zooctl/zooctl/ops/folder"
	"github.com/zooctl/zooctl/ops/journal"
	"github.com/zooctl/zooctl/ops/mirror"
	"github.com/zooctl/zooctl/ops/plaintext"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/runner"
)

// The exit codes that code refers to by name.
const (
	exitUsage      = 64
	exitInternal   = 70
	exitBrokenPipe = SignalBase + int(syscall.SIGPIPE)
	SignalBase     = 128 // plus the signal number
)

// ExitCodes says what each exit code means, for the whole program.
var ExitCodes = []struct {
	Code    int
	Meaning string
}{
	{0, "done"},
	{1, "the answer is no"},
	{exitUsage, "wrong usage, or it would deadlock"},
	{65, "bad data, wrong version, or not empty"},
	{66, "no such znode, cluster, session, context or file"},
	{69, "no server reachable, or the connection was lost with nothing written"},
	{exitInternal, "internal error"},
	{73, "exists already, cannot create"},
	{74, "connection lost with a write in flight: it may have been applied"},
	{75, "not now: busy, empty or timed out"},
	{77, "not authorized"},
	{79, "lost while running: session, lease, or the znode was deleted"},
	{126, "the command to run cannot be run"},
	{127, "the command to run was not found"},
	{SignalBase, "128+n: ended by signal n; else, from commands that run one, its own code"},
}

// Failures that this package finds by itself.
var (
	errReadOnly  = gate.ErrReadOnly
	errProtected = gate.ErrProtected
	errTimedOut  = errors.New("timed out")
	errNotSure   = errors.New("not confirmed")

	// ErrNotWritten means that a file could not be created or written, on a full disk for example.
	ErrNotWritten = errors.New("cannot write the file")
	// ErrInput is input, on stdin or in a file, that a command cannot use.
	ErrInput = errors.New("bad input")
)

// outcomes maps errors to exit codes and hints. The first matching row applies; any other failure is an
// internal error.
var outcomes = []struct {
	err  error
	code int
	hint string
}{
	{backup.ErrCounters, 65, "raise the limit with --max-advance STEPS, or continue without the counters with --max-advance 0"},
	{backup.ErrFormat, 65, ""},
	{backup.ErrMeanwhile, 65, "run the command again: it compares once more, and continues"},
	{backup.ErrImmovable, 65, "'cp' copies the subtree"},
	{backup.ErrEmpty, 65, "'rm -r' deletes a subtree"},
	{backup.ErrEdited, 65, "run the command again: it reads the new content, and continues"},
	{backup.ErrHidden, 65, "servers show it only to identities with ADMIN permission; in import, apply and cp, --map-acl OLD=NEW replaces the entry"},
	{backup.ErrLockedOut, 77, "give --auth: the identity that the ACL names, or any other, which keeps access until zooctl has finished"},
	{ops.ErrOutcomeUnknown, 74, "read the znode to learn whether the write was applied; repeating it blindly may apply it twice"},
	{ops.ErrOverloaded, 75, "try again later; --connect-timeout says how long a throttled request is repeated"},
	{errTimedOut, 75, "--timeout says how long a command may take"},
	{ops.ErrTimeout, 75, "--timeout says how long a command may take"},
	{context.DeadlineExceeded, 75, ""},
	{ops.ErrNoNode, 66, ""},
	{ops.ErrNodeExists, 73, "'set' changes the value of a znode that exists"},
	{ops.ErrNotEmpty, 65, "'rm -r' removes a znode with everything below it"},
	{ops.ErrAlive, 65, "end the client first: 'find PATH --ephemeral -l' shows the sessions"},
	{ops.ErrBadVersion, 65, "the znode was changed since: 'stat' shows its version"},
	{ops.ErrNoAuth, 77, "--auth SCHEME:@FILE or SCHEME:env:VAR adds an identity to the session"},
	{ops.ErrNoChildrenForEphemerals, 65, ""},
	{ops.ErrBadPath, exitUsage, "a path is absolute: /a/b, with no empty part, no part '.' or '..', and no '/' at the end"},
	{ops.ErrTooLarge, 65, "if the servers have a larger jute.maxbuffer, give it with --maxbuffer"},
	{ops.ErrPreserved, exitUsage, "--no-preserve-root allows it"},
	{ops.ErrInvalidACL, 65, ""},
	{ops.ErrBadArguments, 65, ""},
	{ErrInput, 65, ""},
	{plaintext.ErrText, 65, ""},
	{plaintext.ErrTooLarge, 65, ""},
	{plaintext.ErrTooLong, 65, ""},
	{ops.ErrNotZooKeeper, 69, "check the port: the client port of ZooKeeper is 2181 unless configured otherwise"},
	{ops.ErrNeedsTLS, 69, "--tls or --tls-ca FILE connects with TLS"},
	{ops.ErrNoTLS, 69, "--tls=false connects without TLS"},
	{ops.ErrCertificate, 69, "--tls-ca names the certificates to trust, --tls-cert that of the client, --tls-name the name to expect"},
	{ops.ErrNoServer, 69, "--servers HOST:PORT names another ensemble; 'zooctl cluster up' starts one here"},
	{ops.ErrConnLost, 69, ""},
	{ops.ErrSessionExpired, 79, "its ephemeral znodes are gone"},
	{ops.ErrSessionMoved, 79, ""},
	{ops.ErrReadOnly, 77, ""},
	{ops.ErrFenced, 79, "another client may hold the lock: end this job"},
	{ops.ErrNoFence, exitUsage, ""},
	{ops.ErrUnsupported, 69, "the servers are too old for this operation, or have it turned off"},
	{errReadOnly, 77, ""},
	{errProtected, 77, "--yes allows it"},
	{errNotSure, exitUsage, "--yes answers for you"},
	{ops.ErrClientsUnavailable, 69, "--admin-port 8080 asks the AdminServers; or add cons to 4lw.commands.whitelist"},
	{ops.ErrWordNotAllowed, 69, "--admin-port 8080 asks the AdminServers; or add the word to the list"},
	{ops.ErrReconfigDisabled, 69, ""},
	{ops.ErrNested, 73, "'quota get' shows the quotas, 'quota rm' removes one"},
	{content.ErrNoField, 66, ""},
	{content.ErrNotText, 65, ""},
	{content.ErrNotJSON, 65, "--decode auto decompresses a value first"},
	{content.ErrEncoding, 65, ""},
	{watch.ErrNotYet, 75, ""},
	{watch.ErrInUse, 75, "each watch needs a file of its own"},
	{watch.ErrBadFile, 65, "delete the file to start over"},
	{journal.ErrNoEntry, 66, "'zooctl undo ls' lists what can be undone"},
	{folder.ErrExists, 73, "name a new folder, or an empty one; 'mirror --once' keeps a folder up to date"},
	{mirror.ErrForeign, 65, "name an empty directory, or a new one"},
	{mirror.ErrInTheWay, 73, "move it away, or replace it with --delete-extra"},
	{syscall.ENAMETOOLONG, 73, ""},
	{ErrNotWritten, 73, ""},
	{watch.ErrState, 65, "each watch needs a file of its own: the paths, -r and whether values are kept must be the same"},
	{ErrNoJob, 66, ""},
	{errNoFile, 66, ""},
	{ErrExpired, 79, "its ephemeral znodes are gone"},
	{recipes.ErrHalted, 1, ""},
	{recipes.ErrHeldLong, 75, "--max-hold sets the limit"},
	{recipes.ErrBusy, 75, "-w TIME waits for it"},
	{recipes.ErrWaited, 75, ""},
	{recipes.ErrBadLock, 65, ""},
	{lease.ErrDeleted, 79, ""},
	{lease.ErrSilent, 79, ""},
	{runner.ErrNoLease, 79, ""},
	{runner.ErrUnsupported, 69, ""},
	{runner.ErrCannotRun, 126, ""},
	{localcluster.ErrNoCluster, 66, "'zooctl cluster ls' lists the clusters, 'zooctl cluster up' creates one"},
	{localcluster.ErrNotRunning, 69, "'zooctl cluster up' starts it"},
	{localcluster.ErrNoNode, 66, "'zooctl cluster status' shows the servers"},
	{localcluster.ErrNoSession, 66, "'zooctl stat' shows the session of an ephemeral znode"},
	{localcluster.ErrPortInUse, 69, "without --ports, free ones are found"},
	{localcluster.ErrBadSpec, exitUsage, ""},
	{localcluster.ErrNoFile, 66, ""},
	{localcluster.ErrInUse, 75, ""},
	{localcluster.ErrConfig, 65, ""},
	{localcluster.ErrData, 65, ""},
	{localcluster.ErrNotHere, 69, ""},
	{localcluster.ErrNotForEngine, 69, ""},
	{localcluster.ErrUntrusted, 77, ""},
	{localcluster.ErrNoFolder, 73, "set HOME or XDG_STATE_HOME to a folder that you can write to"},
	{config.ErrNoContext, 66, "'zooctl context ls' lists the contexts, 'zooctl context add' stores one"},
	{config.ErrContextExists, 73, "--replace replaces it"},
	{exec.ErrNotFound, 127, ""},
}
