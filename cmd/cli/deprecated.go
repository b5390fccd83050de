package cli

import (
	"context"
	"maps"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/subprocess"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// This file contains released names that zooctl itself no longer uses.

// RoleHold is the role of the background process that holds a lock or an ephemeral znode.
//
// Deprecated: only zooctl starts that process.
const RoleHold = subprocess.HolderRole

// InterruptSelf terminates this process with SIGINT. If target is 0, the whole process group is signalled.
//
// Deprecated: use [ShellState.DieIfInterrupted].
func InterruptSelf(target int) {
	subprocess.SignalExit{Signal: syscall.SIGINT, Group: target == 0}.Raise()
}

// Mute suspends zooctl's signal handling until restore is called, so that the line editor or a child process
// can handle signals.
//
// Deprecated: use [Signals].
func (a *App) Mute() (restore func()) { return Signals(a).Suspend() }

// OutlastReloads keeps SIGHUP from cancelling the command until restore is called.
//
// Deprecated: use [Signals].
func (a *App) OutlastReloads() (restore func()) { return Signals(a).OutlastReloads() }

// TwoStepSignals returns two contexts: the first signal cancels begin, and a later signal cancels ctx.
//
// Deprecated: use [Signals].
func (a *App) TwoStepSignals(parent context.Context) (ctx, begin context.Context, stop func()) {
	return Signals(a).TwoSteps(parent, a.Notice)
}

// Reads returns the annotations of a read-only command. Including exit code 74 (outcome unknown) in codes
// indicates that it may write after all.
//
// Deprecated: zooctl declares its commands through an internal package.
func Reads(codes ...int) map[string]string {
	return spec.WithoutArgs(spec.Reads(spec.ExitCodes(codes...)))
}

// Writes returns the annotations of a command that writes znodes.
//
// Deprecated: see [Reads].
func Writes(codes ...int) map[string]string {
	return spec.WithoutArgs(spec.Writes(spec.ExitCodes(codes...)))
}

// Local returns the annotations of a command that opens no ZooKeeper session.
//
// Deprecated: see [Reads].
func Local(codes ...int) map[string]string {
	return spec.WithoutArgs(spec.Local(spec.ExitCodes(codes...)))
}

// LocalCluster returns the annotations of a command about local clusters.
//
// Deprecated: see [Reads].
func LocalCluster(more ...int) map[string]string {
	return spec.WithoutArgs(spec.LocalCluster(spec.ExitCodes(more...)))
}

// WithEnv makes a command accept '-o env'.
//
// Deprecated: see [Reads].
func WithEnv(annotations map[string]string) map[string]string {
	return WithFormats(annotations, render.FormatEnv)
}

// WithFormats makes a command accept additional output formats.
//
// Deprecated: see [Reads].
func WithFormats(annotations map[string]string, formats ...string) map[string]string {
	maps.Copy(annotations, spec.Command{Formats: formats}.Annotations())
	return annotations
}

// Gated marks a command that makes all its changes through [App.OpenGate].
//
// Deprecated: see [Reads].
func Gated(annotations map[string]string) map[string]string {
	return withTrait(annotations, spec.UsesMutationPipeline)
}

// ShellOnly marks a command that exists only in a shell.
//
// Deprecated: see [Reads].
func ShellOnly(annotations map[string]string) map[string]string {
	return withTrait(annotations, spec.ShellOnly)
}

// AsksItself marks a command that asks before it writes to a protected context.
//
// Deprecated: see [Reads].
func AsksItself(annotations map[string]string) map[string]string {
	return withTrait(annotations, spec.OwnConfirmation)
}

// NeverProtected marks a command that may not run on a protected context.
//
// Deprecated: see [Reads].
func NeverProtected(annotations map[string]string) map[string]string {
	return withTrait(annotations, spec.NeverProtected)
}

// Evaluated marks a command whose output is meant for the shell's eval.
//
// Deprecated: see [Reads].
func Evaluated(annotations map[string]string) map[string]string {
	return withTrait(annotations, spec.OutputForEval)
}

func withTrait(annotations map[string]string, trait spec.Trait) map[string]string {
	all := spec.Command{Traits: trait}.Annotations()
	maps.Copy(all, annotations)
	return all
}

// ExitCodesOf returns the exit codes that cmd can give, in order.
//
// Deprecated: see [Reads].
func ExitCodesOf(cmd *cobra.Command) []int { return spec.Of(cmd).ExitCodes }

// ExitCodes says what each exit code means.
//
// Deprecated: 'zooctl help exit-codes' has the list.
var ExitCodes = exit.Meanings

// Misused is [UsageErrorf].
//
// Deprecated: use [UsageErrorf].
func Misused(cmd *cobra.Command, format string, args ...any) error {
	return UsageErrorf(cmd, format, args...)
}

// GuardEnvironment returns the environment variables that pass the invocation's safeguards on to a child
// process that uses t.
//
// Deprecated: [App.ChildCommand] sets them.
func (a *App) GuardEnvironment(t *Target) []string { return resolverOf(a).GuardEnvironment(t) }

// UsesTLS reports whether connections are encrypted.
//
// Deprecated: [App.DialConfig] returns the settings of a connection.
func UsesTLS(t config.TLS) bool { return target.UsesTLS(t) }

// KerberosLogin returns the login that the identities and settings of a context describe, or nil.
//
// Deprecated: [App.DialConfig] returns the settings of a connection.
func KerberosLogin(auth []string, k config.Kerberos) *ops.Kerberos {
	return target.KerberosLogin(auth, k)
}

// ConfigureAsJava applies a Java client's settings to cfg.
//
// Deprecated: 'zooctl context add --from' reads them into a context.
func (a *App) ConfigureAsJava(cfg *ops.Config, files ...string) error {
	return credentialsOf(a).ConfigureAsJava(cfg, files...)
}

// JavaTLS returns the TLS settings of a Java client, or fallback if they do not enable TLS.
//
// Deprecated: see [App.ConfigureAsJava].
func (a *App) JavaTLS(file string, fallback *ops.TLS) (*ops.TLS, error) {
	return credentialsOf(a).JavaTLS(file, fallback)
}

// HoldsSecret reports whether a typed line has a secret in it.
//
// Deprecated: it serves the history of zooctl's shell.
func HoldsSecret(line string) bool { return target.HoldsSecret(line) }

// IsProtected reports whether the command must ask for confirmation before writing.
//
// Deprecated: [App.OpenGate] asks.
func (a *App) IsProtected() bool {
	return a.Answerable && !a.Yes && a.Line.Target != nil && a.Line.Target.Protected
}

// LateWritesHelp ends the help of commands that run a child under a lease.
//
// Deprecated: the topic "fencing" of help has this text.
const LateWritesHelp = `

No client can notice that its machine was paused while another client took over, recall a
request that is on its way, or clean up in a container that ended with its guard. So the
target must reject late writes: zooctl's own with --fenced, others by ZOOCTL_FENCE.`

// NumbersLast moves numeric arguments after "--" if one is negative and would be parsed as a flag.
//
// Deprecated: [App.Run] does that.
func NumbersLast(root *cobra.Command, words []string) []string {
	return token.Read(root, words).NumbersLast()
}

// Sessions returns the reconnect loop for a command that opens its own sessions.
//
// Deprecated: use [App.Keep].
func Sessions(a *App) *session.Loop[*ops.Conn] { return &a.newSessions().Loop }

// WatchSession registers a separately opened session, so that the command can exit while no server is
// reachable.
//
// Deprecated: [App.Keep] does that.
func WatchSession(a *App, conn *ops.Conn) { a.allowOfflineExit(conn) }

// NameChosenEnsemble prints which ensemble a recipe in a script uses, if it was selected only by 'context
// use'.
//
// Deprecated: [App.Keep] does that.
func NameChosenEnsemble(a *App) { a.noticeSavedContext() }

// KeepTrying makes the command wait for servers indefinitely.
//
// Deprecated: [App.Keep] does that for a service.
func (a *App) KeepTrying() { a.Line.isService = true }

// WithSession runs f on a new session, and reruns f on another session whenever the current one expires.
//
// Deprecated: use [App.Keep].
func (a *App) WithSession(ctx context.Context, f func(conn *ops.Conn) error) error {
	return a.Keep(ctx, false).RunFor(ctx, 0, nil, func(_ context.Context, conn *ops.Conn) error { return f(conn) })
}

// WithSessionFor is like WithSession, but cancels f's context with the cause timeout after wait.
//
// Deprecated: use [App.Keep].
func (a *App) WithSessionFor(ctx context.Context, wait time.Duration, timeout error, f func(waiting context.Context, conn *ops.Conn) error) error {
	return a.Keep(ctx, false).RunFor(ctx, wait, timeout, f)
}

// Dial opens a new session, which the caller must close. fallback is the default session timeout, as in
// [App.DialConfig].
//
// Deprecated: use [App.DoApart] or [App.Keep].
func (a *App) Dial(ctx context.Context, fallback time.Duration) (*ops.Conn, error) {
	return a.dial(ctx, fallback, nil)
}

// Redialer returns a function that opens a new session each time the last one is lost.
//
// Deprecated: use [App.Keep].
func (a *App) Redialer(ctx context.Context) (watch.Dial, error) {
	c, err := a.DialConfig(ctx, 0)
	s := a.newSessions()
	s.Config = func(context.Context) (ops.Config, error) { return c, nil } // a secret can be read from a pipe only once
	return s.OpenForWatch, err
}

// DialAfter opens a new session and closes the one from the previous call, which must no longer be in use.
//
// Deprecated: [App.Keep] does that.
func (a *App) DialAfter(ctx context.Context, c ops.Config) (*ops.Conn, error) {
	conn, err := ops.Dial(ctx, c)
	if err != nil {
		return nil, err
	}
	if last := a.Line.lastSession; last != nil {
		_ = conn.EndPrevious(ctx, last) // on failure, the old session expires
	}
	a.Line.lastSession = conn
	return conn, nil
}

// CheckContext tests the named context by connecting and listing "/". It returns the address of the server
// that replied.
//
// Deprecated: use [App.InContext] and [App.DoApart].
func (a *App) CheckContext(cmd *cobra.Command, name string) (server string, err error) {
	line := a.InContext(name)
	ctx, cancel := a.WithTimeout(cmd.Context())
	defer cancel()

	err = line.DoApart(ctx, nil, func(ctx context.Context, conn *ops.Conn) error {
		if _, _, err := conn.Children(ctx, "/"); err != nil {
			return err
		}
		server = conn.Server()
		return nil
	})
	if err != nil {
		a.Line.Target = line.Line.Target // so that the error's hint describes the tested context
	}
	return server, explainInterruption(ctx, cmd, err)
}
