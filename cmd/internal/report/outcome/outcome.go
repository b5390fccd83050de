// Package outcome maps errors to exit codes and hints.
package outcome

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os/exec"
	"slices"
	"syscall"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/auth/kerberos"
	"github.com/zooctl/zooctl/internal/ops/content"
	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/ops/mirror"
	"github.com/zooctl/zooctl/internal/sys/pipe"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/plaintext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

// DaemonLockHint is appended to the hint for a lost lock. zooctl cannot distinguish a job that lost its lock from
// a daemon that merely inherited a job's environment variables. Unsetting them is safe: a fenced write
// without any lock still fails.
const DaemonLockHint = "if the lock variables in your environment are left over from a finished job, run 'unset ZOOCTL_FENCE_NODES ZOOCTL_LOCK_NODE ZOOCTL_HOLD' and acquire a new lock"

// DecodeHint is the hint for a filter that has received a compressed value.
const DecodeHint = "add --decode auto to pass the command the decompressed value"

// outcomes maps errors to exit codes and hints. The first matching row applies; any other failure is an
// internal error.
var outcomes = []struct {
	err  error
	code int
	hint Hint
}{
	{backup.ErrCounters, exit.BadData, Hint{Text: "ZooKeeper cannot set a counter directly, so zooctl advances it step by step; raise the limit with --max-advance STEPS, or use --max-advance 0 to skip the counters, in which case old numbers may be issued again"}},
	{backup.ErrOpens, exit.CannotCreate, Hint{Text: "to restore the values and keep the current ACLs, use apply --ignore acl; to restore the ACLs too, first give each such znode the ACL world:anyone:cdrwa with acl set; the plan command lists them"}},
	{backup.ErrUnstable, exit.No, Hint{}},
	{backup.ErrFormat, exit.BadData, Hint{}},
	{backup.ErrConflict, exit.BadData, Hint{Text: "run the command again to apply the remaining changes"}},
	{backup.ErrImmovable, exit.BadData, Hint{}},
	{backup.ErrEmpty, exit.BadData, Hint{Text: "check that the source is the right one"}},
	{backup.ErrEdited, exit.BadData, Hint{Text: "run the command again to import the file's new content"}},
	{backup.ErrHidden, exit.BadData, Hint{Text: "the servers show password hashes only to clients with ADMIN permission on the znode; use --auth to read the source with that permission, or replace the ACL entry with --map-acl OLD=NEW (a flag of import, apply and cp)"}},
	{backup.ErrLockedOut, exit.NotAuthorized, Hint{Text: "the znode gets its ACL from the source; use --auth to authenticate as a user in that ACL; alternatively, authenticate as any digest user, and zooctl adds that user to the ACL until the copy is complete"}},
	{ops.ErrOutcomeUnknown, exit.OutcomeUnknown, Hint{Text: "read the znode to learn whether the write was applied; repeating it blindly may apply it twice"}},
	{ops.ErrOverloaded, exit.NotNow, Hint{Text: "try again later; --connect-timeout sets how long a throttled request is retried"}},
	{failure.ErrTimedOut, exit.NotNow, Hint{Text: "the whole command took longer than --timeout allows; increase the timeout to give it more time"}},
	{ops.ErrTimeout, exit.NotNow, Hint{Text: "--timeout sets how long a command may take", Flag: "timeout"}},
	{context.DeadlineExceeded, exit.NotNow, Hint{}},
	{ops.ErrNoNode, exit.NotFound, Hint{}},
	{ops.ErrExistsBelowClosed, exit.NotAuthorized, Hint{}},
	{ops.ErrNodeExists, exit.CannotCreate, Hint{Advice: setValue, Only: spec.Creates}},
	{ops.ErrNotEmpty, exit.BadData, Hint{Advice: removeTree, Only: spec.Deletes}},
	{ops.ErrRecreated, exit.BadData, Hint{Advice: findClient, Only: spec.Deletes}},
	{ops.ErrBadVersion, exit.BadData, Hint{Advice: showVersion, Only: spec.ChecksVersion}},
	{backup.ErrNotInCopy, exit.NotAuthorized, Hint{Text: "access was denied when the export was made, so the export lacks the znode; use --ignore with its path to compare the rest", Flag: "ignore"}},
	{ops.ErrNoAuth, exit.NotAuthorized, Hint{Text: "use --auth SCHEME:@FILE or --auth SCHEME:env:VAR to authenticate", InShell: addIdentity, Flag: "auth"}},
	{ops.ErrNoChildrenForEphemerals, exit.BadData, Hint{}},
	{ops.ErrBadPath, exit.Usage, Hint{Text: "a path must be absolute, such as /a/b, with no empty, '.' or '..' component and no trailing '/'"}},
	{session.ErrLongReply, exit.BadData, Hint{Text: "to accept the reply, pass a larger size with --maxbuffer; the servers need no change"}},
	{ops.ErrTooLarge, exit.BadData, Hint{Text: "if the servers have a larger jute.maxbuffer, pass that limit with --maxbuffer"}},
	{ops.ErrPreserved, exit.Usage, Hint{Text: "use --no-preserve-root to override this safeguard", Flag: "no-preserve-root"}},
	{ops.ErrInvalidACL, exit.BadData, Hint{}},
	{ops.ErrBadArguments, exit.BadData, Hint{}},
	{failure.ErrInput, exit.BadData, Hint{}},
	{plaintext.ErrText, exit.BadData, Hint{}},
	{plaintext.ErrTooLarge, exit.BadData, Hint{}},
	{plaintext.ErrTooLong, exit.BadData, Hint{}},
	{ops.ErrNotZooKeeper, exit.Unavailable, Hint{Text: "check the port: the client port of ZooKeeper is 2181 unless configured otherwise"}},
	{ops.ErrNeedsTLS, exit.Unavailable, Hint{Text: "--tls or --tls-ca FILE connects with TLS", Flag: "tls"}},
	{ops.ErrNoTLS, exit.Unavailable, Hint{Text: "--tls=false connects without TLS", Flag: "tls"}},
	{ops.ErrCertificate, exit.Unavailable, Hint{Text: "--tls-ca sets the trusted certificates, --tls-cert the client certificate, and --tls-name the expected server name", Flag: "tls-ca"}},
	{session.ErrWriteKeepsDisconnecting, exit.Unavailable, Hint{Text: "the servers, or a proxy in front of them, close the connection whenever this write is sent: look in their logs for the reason"}},
	{ops.ErrNoServer, exit.Unavailable, Hint{Advice: otherEnsemble, Flag: "servers"}},
	{ops.ErrConnLost, exit.Unavailable, Hint{}},
	{session.ErrDataLost, exit.Lost, Hint{Text: "a missing znode may have been lost rather than deleted; check the restored data, and then run the command again"}},
	{ops.ErrSessionExpired, exit.Lost, Hint{Text: "the session has ended, and the servers delete its ephemeral znodes"}},
	{ops.ErrSessionMoved, exit.Lost, Hint{}},
	{ops.ErrReadOnly, exit.NotAuthorized, Hint{}},
	{ops.ErrFenced, exit.Lost, Hint{Text: "this write was not applied; stop the work that the lock protects, because another client may hold the lock now; " + DaemonLockHint}},
	{ops.ErrNoFence, exit.Usage, Hint{}},
	{ops.ErrUnsupported, exit.Unavailable, Hint{Text: "the servers lack this feature, or have it turned off"}},
	{mutation.ErrReadOnly, exit.NotAuthorized, Hint{Text: "writes are disabled by --read-only or by the settings of the selected context"}},
	{mutation.ErrProtected, exit.NotAuthorized, Hint{Text: "the context (saved connection) is marked as protected, so every change needs confirmation; use --yes to confirm the change", Flag: "yes"}},
	{failure.ErrNotConfirmed, exit.Usage, Hint{}},
	{ops.ErrClientsUnavailable, exit.Unavailable, Hint{Text: "add cons to 4lw.commands.whitelist, or use --admin-port 8080 if the AdminServers are enabled (admin.enableServer=true)", Flag: "admin-port"}},
	{ops.ErrWordNotAllowed, exit.Unavailable, Hint{Text: "add the command to 4lw.commands.whitelist, or use --admin-port 8080 if the AdminServers are enabled (admin.enableServer=true)", Flag: "admin-port"}},
	{failure.ErrAdminServer, exit.Unavailable, Hint{Text: "check that the server is running, and that --admin-port matches its admin.serverPort"}},
	{ops.ErrReconfigDisabled, exit.Unavailable, Hint{}},
	// Not CannotCreate: scripts treat that code as "already exists" and continue.
	{wire.CodeQuotaExceeded, exit.NotAuthorized, Hint{Advice: makeRoom}},
	{wire.CodeReconfigInProgress, exit.NotNow, Hint{}},
	{wire.CodeNewConfigNoQuorum, exit.Unavailable, Hint{}},
	{wire.CodeEphemeralOnLocalSession, exit.Unavailable, Hint{}},
	{ops.ErrNested, exit.CannotCreate, Hint{Advice: showQuotas}},
	{content.ErrNoField, exit.NotFound, Hint{Text: "the znode's JSON value does not contain the requested field"}},
	{content.ErrBadField, exit.BadData, Hint{}},
	{mutation.ErrDamaged, exit.BadData, Hint{Text: DecodeHint}},
	{mutation.ErrUnknownBinary, exit.BadData, Hint{Text: "omit --decode to pass the command the stored bytes"}},
	{content.ErrNotText, exit.BadData, Hint{}},
	{content.ErrNotJSON, exit.BadData, Hint{Text: "if the value is compressed, add --decode auto", Flag: "decode"}},
	{content.ErrEncoding, exit.BadData, Hint{}},
	{watch.ErrNotYet, exit.NotNow, Hint{}},
	{watch.ErrInUse, exit.NotNow, Hint{Text: "use a separate state file for each watch"}},
	{watch.ErrBadFile, exit.BadData, Hint{Text: "specify a new file: this one may belong to another program"}},
	{journal.ErrNoEntry, exit.NotFound, Hint{Advice: listUndo}},
	{folder.ErrExists, exit.CannotCreate, Hint{Text: "specify a new or empty directory"}},
	{folder.ErrSameFile, exit.CannotCreate, Hint{Text: "export to a single file, which can hold both znodes"}},
	{mirror.ErrForeign, exit.BadData, Hint{Text: "specify a new or empty directory"}},
	{mirror.ErrInTheWay, exit.CannotCreate, Hint{Text: "the destination directory already has an entry with the name of this znode; move that entry away, or add --delete-extra to delete it"}},
	{syscall.ENAMETOOLONG, exit.CannotCreate, Hint{}},
	{failure.ErrNotWritten, exit.CannotCreate, Hint{}},
	{watch.ErrState, exit.BadData, Hint{Text: "use a separate state file for each watch: to resume a watch, use the same paths and flags as before"}},
	{failure.ErrNoJob, exit.NotFound, Hint{}},
	{failure.ErrNoFile, exit.NotFound, Hint{}},
	{failure.ErrExpired, exit.Lost, Hint{Text: "the session has ended, and the servers delete its ephemeral znodes"}},
	{recipes.ErrCutShort, exit.No, Hint{}},
	{recipes.ErrHalted, exit.No, Hint{}},
	{queue.ErrDeadLetter, exit.No, Hint{}},
	{recipes.ErrHeldLong, exit.NotNow, Hint{Text: "the command was terminated when the time given with --max-hold ran out"}},
	{recipes.ErrBusy, exit.NotNow, Hint{Text: "use -w TIME to wait instead of failing", Flag: "wait"}},
	{recipes.ErrWaitTimeout, exit.NotNow, Hint{}},
	{recipes.ErrBadLock, exit.BadData, Hint{}},
	{recipes.ErrBadData, exit.BadData, Hint{}},
	{lease.ErrDeleted, exit.Lost, Hint{}},
	{lease.ErrSilent, exit.Lost, Hint{}},
	{runner.ErrNoLease, exit.Lost, Hint{}},
	{runner.ErrUnsupported, exit.Unavailable, Hint{}},
	{runner.ErrCannotRun, exit.CannotRun, Hint{}},
	{localcluster.ErrNoCluster, exit.NotFound, Hint{Advice: createCluster}},
	{localcluster.ErrNotRunning, exit.Unavailable, Hint{Advice: startCluster}},
	{localcluster.ErrNoNode, exit.NotFound, Hint{}},
	{localcluster.ErrNoSession, exit.NotFound, Hint{}},
	{localcluster.ErrPortInUse, exit.Unavailable, Hint{Text: "omit --ports to use free ports"}},
	{localcluster.ErrBadSpec, exit.Usage, Hint{}},
	{localcluster.ErrNoFile, exit.NotFound, Hint{}},
	{localcluster.ErrInUse, exit.NotNow, Hint{}},
	{localcluster.ErrConfig, exit.BadData, Hint{}},
	{localcluster.ErrData, exit.BadData, Hint{}},
	{localcluster.ErrNotHere, exit.Unavailable, Hint{}},
	{localcluster.ErrNotForEngine, exit.Unavailable, Hint{}},
	{localcluster.ErrUntrusted, exit.NotAuthorized, Hint{}},
	{localcluster.ErrNoFolder, exit.CannotCreate, Hint{Text: "set HOME or XDG_STATE_HOME to a writable directory; a temporary cluster uses TMPDIR"}},
	{config.ErrNoContext, exit.NotFound, Hint{Advice: addContext}},
	{config.ErrContextExists, exit.CannotCreate, Hint{Text: "use --replace to overwrite the existing context", Flag: "replace"}},
	{syscall.EROFS, exit.CannotCreate, Hint{}},
	{exec.ErrNotFound, exit.NoProgram, Hint{Text: "the command must be a program; to use a shell function, a built-in or NAME=VALUE, run it through bash -c", Only: spec.Program}},
}

// Hint describes the next step to suggest to the user after an error.
type Hint struct {
	Text    string
	Advice  hints.Hint // a template used instead of Text; its parameter, if any, is the failed path
	InShell hints.Hint // replaces Text inside zooctl's shell, unless flags select another ensemble
	// Flag is the only flag that the hint suggests. The hint is omitted if that flag is unavailable or already set.
	Flag string

	// Only restricts the hint to commands with these traits. The hint would mislead for a recipe's internal znodes.
	Only spec.Trait
}

// TextFor returns the hint text for a command with the given traits that failed at path. path is "" if unknown.
func (h Hint) TextFor(traits spec.Trait, path string) string {
	if traits&h.Only != h.Only {
		return ""
	}
	if path == "" {
		return h.Text + h.Advice.With()
	}
	return h.Text + h.Advice.With(path)
}

// Of returns the exit code and hint for err. It checks the error's type first, then the outcomes table.
func Of(err error) (code int, hint Hint) {
	if bad, ok := errors.AsType[*failure.UsageError](err); ok {
		return exit.Usage, Hint{Text: bad.Hint}
	}
	if errors.Is(err, failure.ErrContextField) {
		return exit.BadData, Hint{Text: "that field name is unknown: correct its spelling in the file, or remove the field"}
	}
	if _, ok := errors.AsType[*config.FileError](err); ok {
		return exit.BadData, Hint{}
	}
	if _, ok := errors.AsType[*localcluster.StateError](err); ok {
		return exit.BadData, Hint{Advice: dropBrokenCluster}
	}
	if _, ok := errors.AsType[*localcluster.StartError](err); ok {
		return exit.Unavailable, Hint{}
	}
	if bad, ok := errors.AsType[*kerberos.Error](err); ok { // the message already includes a hint
		return kerberosCode(bad), Hint{}
	}

	for _, o := range outcomes {
		if !errors.Is(err, o.err) {
			continue
		}
		if errors.Is(o.err, ops.ErrTimeout) && errors.Is(err, ops.ErrNoServer) {
			return o.code, Hint{Text: "no server answered in time, so the servers may be slow rather than down; increase --connect-timeout to wait longer for each server, and increase --timeout too if you have set it"}
		}
		return o.code, o.hint
	}

	// A write can fail, for example, if stdout is on a full disk.
	if bad, ok := errors.AsType[*fs.PathError](err); ok && bad.Op == "write" && !pipe.IsBroken(err) {
		return exit.CannotCreate, Hint{}
	}
	return exit.Internal, Hint{}
}

// kerberosCode returns the exit code of a failed login.
func kerberosCode(err *kerberos.Error) int {
	switch {
	case err.NoKDC:
		return exit.Unavailable
	case errors.Is(err, fs.ErrNotExist):
		return exit.NotFound
	}
	return exit.NotAuthorized
}

// codesBySeverity lists exit codes from most to least severe. It selects the exit code of a command that
// failed in different ways on several znodes. Unlisted codes are the least severe.
var codesBySeverity = []int{exit.OutcomeUnknown, exit.Lost, exit.NotAuthorized, exit.Unavailable, exit.BadData, exit.NotFound}

// Worst combines the exit codes of a command's steps into the most severe one. It returns 0 if codes is
// empty.
func Worst(codes []int) int {
	if len(codes) == 0 {
		return 0
	}
	rank := func(code int) int {
		if i := slices.Index(codesBySeverity, code); i >= 0 {
			return i
		}
		return len(codesBySeverity)
	}
	return slices.MinFunc(codes, func(x, y int) int { return cmp.Compare(rank(x), rank(y)) })
}
