// This file pins the names that the manual and the examples show, with their types. It only has to compile.
// Add a line when the manual shows a new name. Change or delete a line only with an upgrade step in CHANGELOG.md.

package compat_test

import (
	"context"
	"io"
	"iter"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/health"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
	"github.com/zooctl/zooctl/recipes/counter"
	"github.com/zooctl/zooctl/recipes/election"
	"github.com/zooctl/zooctl/recipes/group"
	"github.com/zooctl/zooctl/recipes/lease"
	"github.com/zooctl/zooctl/recipes/pool"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
	"github.com/zooctl/zooctl/recipes/shard"
)

func _() {
	var _ ops.ACL
	var _ *ops.Perm = &new(ops.ACL).Perms
	var _ *string = &new(ops.ACL).Scheme
	var _ *string = &new(ops.ACL).ID
	const _ = ops.Any
	var _ func(path string, version int32) ops.Op = ops.CheckOp
	var _ ops.Config
	var _ *[]string = &new(ops.Config).Servers
	var _ *string = &new(ops.Config).Chroot
	var _ *time.Duration = &new(ops.Config).SessionTimeout
	var _ *time.Duration = &new(ops.Config).ConnectTimeout
	var _ *int64 = &new(ops.Config).Seen
	var _ ops.Conn
	var _ func(ctx context.Context, path string) ([]ops.ACL, ops.Stat, error) = new(ops.Conn).ACL
	var _ func(ctx context.Context, path string, acl []ops.ACL, version int32) (ops.Stat, error) = new(ops.Conn).SetACL
	var _ func(ctx context.Context, path string) ([]string, ops.Stat, error) = new(ops.Conn).Children
	var _ func() error = new(ops.Conn).Close
	var _ func(ctx context.Context, path string, data []byte, opts ops.CreateOptions) (string, error) = new(ops.Conn).Create
	var _ func(ctx context.Context, path string, version int32) error = new(ops.Conn).Delete
	var _ func(ctx context.Context, paths ...string) error = new(ops.Conn).DeleteSurely
	var _ func() error = new(ops.Conn).Err
	var _ func(ctx context.Context, path string) (ops.Stat, bool, error) = new(ops.Conn).Exists
	var _ func(ctx context.Context, path string) (ops.Stat, bool, <-chan ops.Event, error) = new(ops.Conn).ExistsW
	var _ func(ctx context.Context, path string) ([]byte, ops.Stat, error) = new(ops.Conn).Get
	var _ func() <-chan struct{} = new(ops.Conn).Lost
	var _ func(ctx context.Context, all []ops.Op) ([]ops.OpResult, error) = new(ops.Conn).Multi
	var _ func(ctx context.Context, path string, opts ops.RemoveOptions) (int, error) = new(ops.Conn).Remove
	var _ func() string = new(ops.Conn).Server
	var _ func() int64 = new(ops.Conn).SessionID
	var _ func(ctx context.Context, path string, data []byte, version int32) (ops.Stat, error) = new(ops.Conn).Set
	var _ func(ctx context.Context, path string, edit func(data []byte, stat ops.Stat) ([]byte, error)) (ops.Stat, error) = new(ops.Conn).Update
	var _ func(ctx context.Context, root string, opts ops.WalkOptions) (*ops.Entry, error) = new(ops.Conn).Walk
	var _ func(path string, data []byte, opts ops.CreateOptions) ops.Op = ops.CreateOp
	var _ ops.CreateOptions
	var _ *bool = &new(ops.CreateOptions).Ephemeral
	var _ *bool = &new(ops.CreateOptions).Sequential
	var _ *bool = &new(ops.CreateOptions).Parents
	var _ func(ctx context.Context, cfg ops.Config) (*ops.Conn, error) = ops.Dial
	var _ func(ctx context.Context, cfg ops.Config, tasks ...ops.Task) error = ops.Supervise
	var _ ops.Task = func(context.Context, *ops.Conn) error { return nil }
	var _ *time.Duration = &new(ops.Config).StartTimeout
	var _ *func(string) = &new(ops.Config).OnMessage
	_ = &ops.ErrBadVersion
	_ = &ops.ErrFenced
	_ = &ops.ErrNoAuth
	_ = &ops.ErrNodeExists
	_ = &ops.ErrOutcomeUnknown
	var _ ops.Error
	var _ *string = &new(ops.Error).Path
	var _ *string = &new(ops.Event).Type
	var _ *string = &new(ops.Event).Path
	var _ func(ctx context.Context, nodes ...string) context.Context = ops.Fence
	var _ func(parent string, name string) string = ops.Join
	var _ *string = &new(ops.OpResult).Path
	var _ *int32 = &new(ops.OpResult).Stat.Version
	var _ func(s string) (servers []string, chroot string, err error) = ops.ParseServers
	const _ = ops.PermAdmin | ops.PermAll | ops.PermCreate | ops.PermDelete | ops.PermRead | ops.PermWrite
	var _ ops.RemoveOptions
	var _ *bool = &new(ops.RemoveOptions).Recursive
	var _ **int32 = &new(ops.RemoveOptions).IfVersion
	var _ ops.Stat
	var _ *int32 = &new(ops.Stat).Version
	var _ *int64 = &new(ops.Stat).EphemeralOwner
	var _ *int32 = &new(ops.Stat).DataLength
	var _ func(ctx context.Context, pace ops.Pace) context.Context = ops.WithPace
}

func _() {
	const _ = watch.Changed
	var _ func(ctx context.Context, cfg ops.Config, opts watch.Options) iter.Seq2[watch.Event, error] = watch.Changes
	var _ func(ctx context.Context, c *ops.Conn, path string, update func(data []byte, exists bool)) error = watch.Value
	const _ = watch.Created
	const _ = watch.Deleted
	const _ = watch.Denied
	var _ func(cfg ops.Config) watch.Dial = watch.Dialer
	var _ watch.Event
	var _ *watch.Kind = &new(watch.Event).Kind
	var _ *string = &new(watch.Event).Path
	var _ *[]byte = &new(watch.Event).Data
	const _ = watch.Gap
	var _ watch.Options
	var _ *[]string = &new(watch.Options).Paths
	var _ *bool = &new(watch.Options).Recursive
	var _ *bool = &new(watch.Options).Values
	var _ *bool = &new(watch.Options).Initial
}

func _() {
	var _ func(ctx context.Context, c *ops.Conn, root string, w io.Writer, o backup.ExportOptions) (backup.Summary, error) = backup.Export
	var _ func(ctx context.Context, c *ops.Conn, file io.ReadSeeker, o backup.ImportOptions) (backup.Counts, error) = backup.Import
}

func _() {
	var _ func(ctx context.Context) (*health.Sample, health.Verdict) = new(health.Monitor).Examine
	var _ func(cfg health.Config) *health.Monitor = health.NewMonitor
}

func _() {
	var _ func(ctx context.Context, c *ops.Conn, path string, opts recipes.LockOptions) (*recipes.Held, error) = recipes.Acquire
	var _ func(ctx context.Context, c *ops.Conn, paths []string, opts recipes.LockOptions) (*recipes.Held, error) = recipes.AcquireAll
	var _ func(ctx context.Context, c *ops.Conn, path string, n int, opts recipes.LockOptions) (*recipes.Held, error) = recipes.AcquirePermit
	var _ func(ctx context.Context, c *ops.Conn, path string) ([]recipes.Queued, error) = recipes.Ask
	var _ func(ctx context.Context, c *ops.Conn, q recipes.Queued) error = recipes.Break
	var _ func(ctx context.Context, c *ops.Conn, path string) ([]recipes.Queued, error) = recipes.Contenders
	var _ func(ctx context.Context, c *ops.Conn, paths []string, opts recipes.LockOptions) (*recipes.Place, error) = recipes.Enter
	_ = &recipes.ErrBusy
	_ = &recipes.ErrWaitTimeout
	var _ func(ctx context.Context, c *ops.Conn, path string, id string) (bool, error) = recipes.GivePermit
	var _ recipes.Held
	var _ func(ctx context.Context) context.Context = new(recipes.Held).Context
	var _ func() int64 = new(recipes.Held).Fence
	var _ func(ctx context.Context) error = new(recipes.Held).Release
	var _ func(ctx context.Context, cmd runner.Command) (runner.Outcome, error) = new(recipes.Held).Run
	const _ = recipes.Latch
	var _ recipes.LockOptions
	var _ *bool = &new(recipes.LockOptions).Try
	var _ *time.Duration = &new(recipes.LockOptions).Wait
	var _ *[]byte = &new(recipes.LockOptions).Data
	var _ *recipes.Kind = &new(recipes.LockOptions).Kind
	var _ *bool = &new(recipes.LockOptions).Guard
	var _ recipes.PermitRequest
	var _ recipes.Place
	var _ func(ctx context.Context) (n int, err error) = new(recipes.Place).Before
	var _ func() = new(recipes.Place).Leave
	var _ *string = &new(recipes.Queued).Who
	var _ *bool = &new(recipes.Queued).First
	var _ func(ctx context.Context, c *ops.Conn, path string, opts recipes.LockOptions, cmd runner.Command) (runner.Outcome, error) = recipes.RunLocked
	var _ func(ctx context.Context, c *ops.Conn, path string, id string, n int, opts recipes.LockOptions) (bool, error) = recipes.TakePermit
}

func _() {
	var _ func(ctx context.Context, c *ops.Conn, path string, n int) (*barrier.Member, error) = barrier.Enter
	var _ func(ctx context.Context, c *ops.Conn, path string, id string) (barrier.Latch, error) = barrier.Hit
	var _ *int = &new(barrier.Latch).Hits
	var _ *bool = &new(barrier.Latch).Open
	var _ func(ctx context.Context, c *ops.Conn, path string, n int) (barrier.Latch, error) = barrier.MakeLatch
	var _ func(ctx context.Context, c *ops.Conn) error = new(barrier.Meeting).Join
	var _ barrier.Member
	var _ func(path string, n int) *barrier.Meeting = barrier.NewMeeting
	var _ func(ctx context.Context, c *ops.Conn, path string, try bool) error = barrier.PassLatch
}

func _() {
	var _ counter.Counter
	var _ func(ctx context.Context, delta int64) (int64, error) = new(counter.Counter).Add
	var _ func(ctx context.Context, v int64) error = new(counter.Counter).Set
	var _ func(c *ops.Conn, path string, format counter.Format) *counter.Counter = counter.New
	const _ = counter.Text
}

func _() {
	var _ func(ctx context.Context, c *ops.Conn, path string) (*election.Leader, error) = election.Current
	_ = &election.ErrResign
	var _ func(ctx context.Context, dial watch.Dial, path string, onMessage func(line string)) iter.Seq2[*election.Leader, error] = election.Follow
	var _ *string = &new(election.Leader).ID
	var _ func(ctx context.Context, c *ops.Conn, l *election.Leader, now bool, try bool) error = election.Resign
	var _ func(ctx context.Context, c *ops.Conn, path string, id string, work func(ctx context.Context, fence int64) error) (err error) = election.Run
	var _ func(ctx context.Context, c *ops.Conn, node string) (context.Context, func()) = election.Term
}

func _() {
	var _ *watch.Kind = &new(group.Change).Kind
	var _ *string = &new(group.Entry).ID
	var _ *[]byte = &new(group.Entry).Data
	var _ func(ctx context.Context, dial watch.Dial, path string, onMessage func(string)) iter.Seq2[group.Change, error] = group.Follow
	var _ func(ctx context.Context, c *ops.Conn, path string, update func([]group.Entry)) error = group.Watch
	var _ func(ctx context.Context, c *ops.Conn, path string, n int, try bool) (count int, err error) = group.Gather
	var _ func(ctx context.Context, c *ops.Conn, path string, long bool) ([]group.Entry, error) = group.List
	var _ group.Member
	var _ *string = &new(group.Member).ID
	var _ *[]byte = &new(group.Member).Data
	var _ *func(context.Context) error = &new(group.Member).Health
	var _ func(ctx context.Context, c *ops.Conn, path string) error = new(group.Member).Stay
}

func _() {
	const _ = lease.DefaultGrace
	_ = &lease.ErrDeleted
	var _ func(c *ops.Conn, node string, grace time.Duration, more ...string) *lease.Lease = lease.Keep
	var _ func() error = new(lease.Lease).Err
	var _ func() <-chan struct{} = new(lease.Lease).Lost
	var _ func() string = new(lease.Lease).Node
	var _ func(ctx context.Context) error = new(lease.Lease).Ready
	var _ func() = new(lease.Lease).Stop
}

func _() {
	const _ = pool.DefaultPriority
	var _ pool.Drainer
	var _ pool.Ending
	var _ *[]byte = &new(pool.Ending).Output
	var _ pool.Job
	var _ *[]byte = &new(pool.Job).Payload
	var _ func(ctx context.Context, c *ops.Conn, path string) (pool.Status, error) = pool.Look
	var _ *string = &new(pool.Result).Task
	var _ *string = &new(pool.Result).State
	var _ *[]byte = &new(pool.Result).Output
	var _ func(ctx context.Context, c *ops.Conn, path string, list []pool.Task) ([]string, error) = pool.Submit
	var _ func(ctx context.Context, c *ops.Conn, path string, list []pool.Task) (submitted []string, err error) = pool.SubmitMissing
	var _ pool.Task
	var _ *string = &new(pool.Task).ID
	var _ *[]byte = &new(pool.Task).Payload
	var _ *int = &new(pool.Task).Priority
	var _ *[]string = &new(pool.Task).After
	var _ func(ctx context.Context, c *ops.Conn, path string, ids []string, limit time.Duration) ([]pool.Result, error) = pool.Wait
	var _ func(ctx context.Context, c *ops.Conn, path string, opts pool.WorkerOptions) error = pool.Work
	var _ pool.WorkerOptions
	var _ *func(ctx context.Context, j pool.Job) pool.Ending = &new(pool.WorkerOptions).Do
	var _ *<-chan struct{} = &new(pool.WorkerOptions).Drain
}

func _() {
	var _ queue.Consumer
	var _ func() = new(queue.Consumer).Close
	var _ func(ctx context.Context, item *queue.Item, limit int, f func(*queue.Item) error) error = new(queue.Consumer).Deliver
	var _ func(ctx context.Context, drain bool) (*queue.Item, error) = new(queue.Consumer).Next
	var _ func(ctx context.Context) (*queue.Item, error) = new(queue.Consumer).TryNext
	_ = &queue.ErrEmpty
	_ = &queue.ErrNotClaimed
	var _ queue.Item
	var _ *string = &new(queue.Item).Name
	var _ *[]byte = &new(queue.Item).Data
	var _ *int = &new(queue.Item).Try
	var _ func(ctx context.Context, reason string) error = new(queue.Item).Bury
	var _ func(ctx context.Context) error = new(queue.Item).Done
	var _ func(ctx context.Context, after time.Duration) error = new(queue.Item).Postpone
	var _ func(ctx context.Context) error = new(queue.Item).Release
	var _ func(ctx context.Context, after time.Duration) error = new(queue.Item).Retry
	var _ func(c *ops.Conn, at queue.Place) (*queue.Queue, error) = queue.Open
	var _ queue.Place
	var _ *string = &new(queue.Place).Path
	var _ queue.PushOptions
	var _ *int = &new(queue.PushOptions).Priority
	var _ *string = &new(queue.PushOptions).ID
	var _ *bool = &new(queue.PushOptions).Prioritized
	var _ queue.Queue
	var _ func() *queue.Consumer = new(queue.Queue).NewConsumer
	var _ func(ctx context.Context, items [][]byte, o queue.PushOptions) (int, error) = new(queue.Queue).Push
	var _ func(ctx context.Context, cmd runner.Command, o queue.WorkOptions) error = new(queue.Queue).Work
	var _ func(ctx context.Context, dial func(context.Context) (*ops.Conn, error), at queue.Place, cmd runner.Command, o queue.WorkOptions) error = queue.Serve
}

func _() {
	var _ runner.Command
	var _ *[]string = &new(runner.Command).Argv
	var _ *io.Writer = &new(runner.Command).Stdout
	_ = &runner.ErrNoLease
	var _ *int = &new(runner.Outcome).Code
	var _ *bool = &new(runner.Outcome).Lost
}

func _() {
	var _ func(ctx context.Context, c *ops.Conn, path string, keys []string, opts shard.Options) error = shard.Join
	var _ shard.Options
	var _ *func(ctx context.Context, key string, lock *recipes.Held) = &new(shard.Options).Do
}

func _() {
	var _ func() (code int, ok bool) = localcluster.Child
}

func _() {
	var _ func(t testing.TB, c *ops.Conn, path string) []string = clustertest.Children
	var _ clustertest.Ensemble
	var _ func() []string = new(clustertest.Ensemble).Addresses
	var _ func(timeout ...time.Duration) *ops.Conn = new(clustertest.Ensemble).Connect
	var _ func(sessionID int64) = new(clustertest.Ensemble).Disconnect
	var _ func(sessionID int64) = new(clustertest.Ensemble).Expire
	var _ func(t testing.TB) *clustertest.Ensemble = new(clustertest.Ensemble).For
	var _ func() = new(clustertest.Ensemble).Heal
	var _ func(servers ...string) = new(clustertest.Ensemble).Isolate
	var _ func(servers ...string) = new(clustertest.Ensemble).Kill
	var _ func(servers ...string) = new(clustertest.Ensemble).Pause
	var _ func() *clustertest.Proxy = new(clustertest.Ensemble).Proxy
	var _ func(servers ...string) = new(clustertest.Ensemble).Restart
	var _ func(servers ...string) = new(clustertest.Ensemble).Resume
	var _ func() string = new(clustertest.Ensemble).Servers
	var _ func(servers ...string) = new(clustertest.Ensemble).Start
	var _ func() = new(clustertest.Fault).Remove
	var _ func(timeout ...time.Duration) = new(clustertest.Fault).Wait
	var _ func() clustertest.Option = clustertest.Fsync
	var _ func(m *testing.M) int = clustertest.Main
	var _ func(t testing.TB, opts ...clustertest.Option) *clustertest.Ensemble = clustertest.New
	var _ clustertest.Proxy
	var _ func() []string = new(clustertest.Proxy).Addresses
	var _ func(rule string) *clustertest.Fault = new(clustertest.Proxy).Fault
	var _ func(t testing.TB) *clustertest.Proxy = new(clustertest.Proxy).For
	var _ func(rule string) *clustertest.Fault = new(clustertest.Proxy).OptionalFault
	var _ func() string = new(clustertest.Proxy).Servers
	var _ func() (lines []clustertest.TraceLine) = new(clustertest.Proxy).Trace
	var _ func() (conn *ops.Conn, stop func()) = clustertest.Sandbox
	var _ func(n int) clustertest.Option = clustertest.Size
	var _ func(t testing.TB, n int) string = clustertest.Start
	var _ func(d time.Duration) clustertest.Option = clustertest.Tick
}
