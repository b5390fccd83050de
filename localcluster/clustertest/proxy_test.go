package clustertest_test

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// recordingTB is a testing.TB that records failures, log output and cleanup functions for a test to inspect.
type recordingTB struct {
	testing.TB
	cleanups    []func()
	errors, log string
}

func (r *recordingTB) Cleanup(f func())  { r.cleanups = append(r.cleanups, f) }
func (r *recordingTB) Error(args ...any) { r.errors += fmt.Sprintln(args...) }
func (r *recordingTB) Log(args ...any)   { r.log += fmt.Sprintln(args...) }
func (r *recordingTB) Failed() bool      { return r.errors != "" }

func TestFaultRuleThatNeverFiresFailsTheTestUnlessOptional(t *testing.T) {
	recorded := &recordingTB{TB: t}
	zk := clustertest.New(recorded)
	proxy := zk.Proxy()
	conn := proxy.Connect()
	create := func(path string) error {
		_, err := conn.Create(t.Context(), path, nil, ops.CreateOptions{})
		return err
	}

	refusal := proxy.Fault("error NoAuth create /jobs")
	proxy.Fault("lose-reply create /job/* once")
	proxy.OptionalFault("expire /never")

	assert.ErrorIs(t, create("/jobs"), ops.ErrNoAuth, "create while the rule is active")
	refusal.Wait()
	refusal.Remove()
	assert.NoError(t, errors.Join(create("/jobs"), create("/jobs/a")), "create after the rule was removed")
	assert.Empty(t, recorded.errors, "failures before cleanup")

	if !slices.ContainsFunc(proxy.Trace(), func(l clustertest.TraceLine) bool { return l.Path == "/jobs/a" && l.Result == "ok" }) {
		t.Errorf("Trace() = %v, want a successful request for /jobs/a", proxy.Trace())
	}

	if clustertest.Engine() == "embedded" { // restarting Apache ZooKeeper would take seconds
		zk.Restart("1")
		clustertest.Children(t, conn, "/jobs")
	}

	for _, end := range slices.Backward(recorded.cleanups) {
		end()
	}
	const want = "the rule 'lose-reply create /job/* once' never fired: it matched no request; the nearest were: create /jobs, create /jobs/a"
	assert.Regexp(t, "^"+regexp.QuoteMeta(want)+".*\n$", recorded.errors, "failures after cleanup")
	assert.Contains(t, recorded.log, "fault: error NoAuth create /jobs", "trace in the test log")
}

func TestProxyInjectsNoFaultsDuringTestCleanup(t *testing.T) {
	testkind.Embedded(t, "the servers do not matter")
	recorded := &recordingTB{TB: t}
	proxy := clustertest.New(recorded).Proxy()
	proxy.Connect()
	proxy.Fault("delay 1ms closeSession")
	proxy.Fault("expire /removed").Remove()

	for _, end := range slices.Backward(recorded.cleanups) {
		end()
	}

	assert.Contains(t, recorded.errors, "'delay 1ms closeSession' never fired", "failures after cleanup")
	assert.Equal(t, 2, strings.Count(recorded.errors, "never fired"), "unfired rules in %q", recorded.errors)
}

// partialTB imitates a user's testing.TB implementation that has no Context method. Calling Context panics.
type partialTB struct {
	testing.TB // left nil, so that methods that are not overridden panic

	real *testing.T
}

func (partialTB) Helper()            {}
func (partialTB) Failed() bool       { return false }
func (p partialTB) Cleanup(f func()) { p.real.Cleanup(f) }

func TestFaultIsInjectedEvenIfTestingTBLacksContextMethod(t *testing.T) {
	proxy := clustertest.New(t).Proxy()
	proxy.For(partialTB{real: t}).OptionalFault("error NoAuth getData")
	if _, _, err := proxy.Connect().Get(t.Context(), "/"); !errors.Is(err, ops.ErrNoAuth) {
		t.Errorf("Get(/) = %v, want %v", err, ops.ErrNoAuth)
	}
}

func TestWaitReturnsOnceExpireAfterHasDeletedEphemeralZnode(t *testing.T) {
	zk := clustertest.New(t)
	proxy := zk.Proxy()
	expiry := proxy.Fault("expire-after create /member")

	_, err := proxy.Connect().Create(t.Context(), "/member", nil, ops.CreateOptions{Ephemeral: true})
	assert.NoError(t, err, "create /member")
	expiry.Wait()

	_, _, err = zk.Connect().Get(t.Context(), "/member")
	assert.ErrorIs(t, err, ops.ErrNoNode, "get /member")
}
