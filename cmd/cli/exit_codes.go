package cli

import (
	"context"
	"errors"
	"os/exec"
	"syscall"

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/failure"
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

// SignalBase plus the number of a signal is the exit code of a command that the signal has ended.
const SignalBase = exit.Signal

const exitBrokenPipe = exit.Signal + int(syscall.SIGPIPE)

// Failures that this package finds by itself.
var (
	errReadOnly  = gate.ErrReadOnly
	errProtected = gate.ErrProtected
	errTimedOut  = errors.New("timed out")
	errNotSure   = errors.New("not confirmed")
)

// outcomes maps errors to exit codes and hints. The first matching row applies; any other failure is an
// internal error.
var outcomes = []struct {
	err  error
	code int
	hint string
}{
	{backup.ErrCounters, exit.BadData, "raise the limit with --max-advance STEPS, or continue without the counters with --max-advance 0"},
	{backup.ErrFormat, exit.BadData, ""},
	{backup.ErrMeanwhile, exit.BadData, "run the command again: it compares once more, and continues"},
	{backup.ErrImmovable, exit.BadData, "'cp' copies the subtree"},
	{backup.ErrEmpty, exit.BadData, "'rm -r' deletes a subtree"},
	{backup.ErrEdited, exit.BadData, "run the command again: it reads the new content, and continues"},
	{backup.ErrHidden, exit.BadData, "servers show it only to identities with ADMIN permission; in import, apply and cp, --map-acl OLD=NEW replaces the entry"},
	{backup.ErrLockedOut, exit.NotAuthorized, "give --auth: the identity that the ACL names, or any other, which keeps access until zooctl has finished"},
	{ops.ErrOutcomeUnknown, exit.OutcomeUnknown, "read the znode to learn whether the write was applied; repeating it blindly may apply it twice"},
	{ops.ErrOverloaded, exit.NotNow, "try again later; --connect-timeout says how long a throttled request is repeated"},
	{errTimedOut, exit.NotNow, "--timeout says how long a command may take"},
	{ops.ErrTimeout, exit.NotNow, "--timeout says how long a command may take"},
	{context.DeadlineExceeded, exit.NotNow, ""},
	{ops.ErrNoNode, exit.NotFound, ""},
	{ops.ErrNodeExists, exit.CannotCreate, "'set' changes the value of a znode that exists"},
	{ops.ErrNotEmpty, exit.BadData, "'rm -r' removes a znode with everything below it"},
	{ops.ErrAlive, exit.BadData, "end the client first: 'find PATH --ephemeral -l' shows the sessions"},
	{ops.ErrBadVersion, exit.BadData, "the znode was changed since: 'stat' shows its version"},
	{ops.ErrNoAuth, exit.NotAuthorized, "--auth SCHEME:@FILE or SCHEME:env:VAR adds an identity to the session"},
	{ops.ErrNoChildrenForEphemerals, exit.BadData, ""},
	{ops.ErrBadPath, exit.Usage, "a path is absolute: /a/b, with no empty part, no part '.' or '..', and no '/' at the end"},
	{ops.ErrTooLarge, exit.BadData, "if the servers have a larger jute.maxbuffer, give it with --maxbuffer"},
	{ops.ErrPreserved, exit.Usage, "--no-preserve-root allows it"},
	{ops.ErrInvalidACL, exit.BadData, ""},
	{ops.ErrBadArguments, exit.BadData, ""},
	{ErrInput, exit.BadData, ""},
	{plaintext.ErrText, exit.BadData, ""},
	{plaintext.ErrTooLarge, exit.BadData, ""},
	{plaintext.ErrTooLong, exit.BadData, ""},
	{ops.ErrNotZooKeeper, exit.Unavailable, "check the port: the client port of ZooKeeper is 2181 unless configured otherwise"},
	{ops.ErrNeedsTLS, exit.Unavailable, "--tls or --tls-ca FILE connects with TLS"},
	{ops.ErrNoTLS, exit.Unavailable, "--tls=false connects without TLS"},
	{ops.ErrCertificate, exit.Unavailable, "--tls-ca names the certificates to trust, --tls-cert that of the client, --tls-name the name to expect"},
	{ops.ErrNoServer, exit.Unavailable, "--servers HOST:PORT names another ensemble; 'zooctl cluster up' starts one here"},
	{ops.ErrConnLost, exit.Unavailable, ""},
	{ops.ErrSessionExpired, exit.Lost, "its ephemeral znodes are gone"},
	{ops.ErrSessionMoved, exit.Lost, ""},
	{ops.ErrReadOnly, exit.NotAuthorized, ""},
	{ops.ErrFenced, exit.Lost, "another client may hold the lock: end this job"},
	{ops.ErrNoFence, exit.Usage, ""},
	{ops.ErrUnsupported, exit.Unavailable, "the servers are too old for this operation, or have it turned off"},
	{errReadOnly, exit.NotAuthorized, ""},
	{errProtected, exit.NotAuthorized, "--yes allows it"},
	{errNotSure, exit.Usage, "--yes answers for you"},
	{ops.ErrClientsUnavailable, exit.Unavailable, "--admin-port 8080 asks the AdminServers; or add cons to 4lw.commands.whitelist"},
	{ops.ErrWordNotAllowed, exit.Unavailable, "--admin-port 8080 asks the AdminServers; or add the word to the list"},
	{ops.ErrReconfigDisabled, exit.Unavailable, ""},
	{ops.ErrNested, exit.CannotCreate, "'quota get' shows the quotas, 'quota rm' removes one"},
	{content.ErrNoField, exit.NotFound, ""},
	{content.ErrNotText, exit.BadData, ""},
	{content.ErrNotJSON, exit.BadData, "--decode auto decompresses a value first"},
	{content.ErrEncoding, exit.BadData, ""},
	{watch.ErrNotYet, exit.NotNow, ""},
	{watch.ErrInUse, exit.NotNow, "each watch needs a file of its own"},
	{watch.ErrBadFile, exit.BadData, "delete the file to start over"},
	{journal.ErrNoEntry, exit.NotFound, "'zooctl undo ls' lists what can be undone"},
	{folder.ErrExists, exit.CannotCreate, "name a new folder, or an empty one; 'mirror --once' keeps a folder up to date"},
	{mirror.ErrForeign, exit.BadData, "name an empty directory, or a new one"},
	{mirror.ErrInTheWay, exit.CannotCreate, "move it away, or replace it with --delete-extra"},
	{syscall.ENAMETOOLONG, exit.CannotCreate, ""},
	{ErrNotWritten, exit.CannotCreate, ""},
	{watch.ErrState, exit.BadData, "each watch needs a file of its own: the paths, -r and whether values are kept must be the same"},
	{ErrNoJob, exit.NotFound, ""},
	{failure.ErrNoFile, exit.NotFound, ""},
	{ErrExpired, exit.Lost, "its ephemeral znodes are gone"},
	{recipes.ErrHalted, exit.No, ""},
	{recipes.ErrHeldLong, exit.NotNow, "--max-hold sets the limit"},
	{recipes.ErrBusy, exit.NotNow, "-w TIME waits for it"},
	{recipes.ErrWaited, exit.NotNow, ""},
	{recipes.ErrBadLock, exit.BadData, ""},
	{lease.ErrDeleted, exit.Lost, ""},
	{lease.ErrSilent, exit.Lost, ""},
	{runner.ErrNoLease, exit.Lost, ""},
	{runner.ErrUnsupported, exit.Unavailable, ""},
	{runner.ErrCannotRun, exit.CannotRun, ""},
	{localcluster.ErrNoCluster, exit.NotFound, "'zooctl cluster ls' lists the clusters, 'zooctl cluster up' creates one"},
	{localcluster.ErrNotRunning, exit.Unavailable, "'zooctl cluster up' starts it"},
	{localcluster.ErrNoNode, exit.NotFound, "'zooctl cluster status' shows the servers"},
	{localcluster.ErrNoSession, exit.NotFound, "'zooctl stat' shows the session of an ephemeral znode"},
	{localcluster.ErrPortInUse, exit.Unavailable, "without --ports, free ones are found"},
	{localcluster.ErrBadSpec, exit.Usage, ""},
	{localcluster.ErrNoFile, exit.NotFound, ""},
	{localcluster.ErrInUse, exit.NotNow, ""},
	{localcluster.ErrConfig, exit.BadData, ""},
	{localcluster.ErrData, exit.BadData, ""},
	{localcluster.ErrNotHere, exit.Unavailable, ""},
	{localcluster.ErrNotForEngine, exit.Unavailable, ""},
	{localcluster.ErrUntrusted, exit.NotAuthorized, ""},
	{localcluster.ErrNoFolder, exit.CannotCreate, "set HOME or XDG_STATE_HOME to a folder that you can write to"},
	{config.ErrNoContext, exit.NotFound, "'zooctl context ls' lists the contexts, 'zooctl context add' stores one"},
	{config.ErrContextExists, exit.CannotCreate, "--replace replaces it"},
	{exec.ErrNotFound, exit.NoProgram, ""},
}
