package sweep

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
)

func createRequest(path string) *traffic.Request { return &traffic.Request{Step: create(path)} }

func multi(parts ...traffic.Step) *traffic.Request {
	return &traffic.Request{Op: wire.OpMulti, Parts: parts}
}

func record(requests ...*traffic.Request) *recorder { return &recorder{requests: requests} }

// targetFor returns a matcher that selects the request baseline[0] for fault injection. The baseline argument lists the
// requests that a program sent in a run without faults.
func targetFor(t *testing.T, rule string, baseline ...*traffic.Request) *target {
	return new(newTarget(record(baseline...), baseline[0], must.Get(fault.Parse(rule))(t)))
}

// The test plans a fault for a successful request to create /q/0000000001. The fault must match a request that differs
// only in its sequence number. It must not match a request for /q/config, or a request that the server rejects.
func TestFaultInjectionSkipsRequestWithDifferentPathOrErrorCode(t *testing.T) {
	rejected := createRequest("/q/0000000001")
	rejected.Answered, rejected.Code = true, wire.CodeNoNode
	for _, rule := range []string{"lose-reply", "disconnect", "delay 1s"} {
		want := targetFor(t, rule, createRequest("/q/0000000001"))
		assert.True(t, want.is(createRequest("/q/0000000002")), "%s on another sequence number", rule)
		assert.False(t, want.is(createRequest("/q/config")), "%s on another name", rule)
		assert.False(t, want.is(rejected), "%s on a rejected write instead of an applied one", rule)
	}
}

func TestFaultInjectionDistinguishesReadsWithAndWithoutAWatch(t *testing.T) {
	want := targetFor(t, "disconnect", &traffic.Request{Op: wire.OpExists, Path: "/a", Watch: true})
	assert.False(t, want.is(&traffic.Request{Op: wire.OpExists, Path: "/a"}), "a read without a watch")
}

func TestFaultInjectionIdentifiesMultiRequestByItsOperations(t *testing.T) {
	check, job := traffic.Step{Op: wire.OpCheck, Path: "/leader"}, create("/jobs/j-")
	want := targetFor(t, "lose-reply", multi(check, job, create("/by/17")))
	assert.Equal(t, "lose-reply create /jobs/j- at 1", want.rule.Text, "planned rule")
	assert.True(t, want.is(multi(check, create("/by/17"), job, job)), "a larger batch in another order")
	assert.False(t, want.is(multi(check, job)), "a multi that lacks an operation")
	assert.False(t, want.is(multi(check, job, create("/by/17"), create("/b"))), "a multi with an additional operation")

	want.widen(record(multi(check, job, create("/by/18"))))
	assert.True(t, want.is(multi(check, job, create("/by/19"))), "another process ID in the last operation")
	assert.False(t, want.is(multi(check, job, create("/other/19"))), "another parent in the last operation")
}

func TestFaultInjectionDoesNotMatchPathsOutsideTheGivenGlob(t *testing.T) {
	request := createRequest("/acct/1000000002")
	assert.Equal(t, "expire create /acct/1000000002 at 1", targetFor(t, "expire /acct/1000000002", request).rule.Text, "planned rule")
	assert.False(t, targetFor(t, "expire /acct/*2", request).is(createRequest("/acct/1000000001")), "a znode that the rule excludes")
}

// A program creates the znode worker-kq in its first run and worker-xw in its second. The name looks random, so the
// fault must match a new name, such as worker-pz, in the third run. It must not match worker-xw, because a name that
// repeats is not random.
func TestFaultInjectionMatchesRandomZnodeNamesWithAWildcard(t *testing.T) {
	want := targetFor(t, "expire", createRequest("/app/worker-kq"))
	want.widen(record(createRequest("/app/worker-xw")))
	assert.Equal(t, "expire create /app/worker-* at 1", want.rule.Text, "widened rule")
	assert.True(t, want.is(createRequest("/app/worker-pz")), "a third name")
	assert.False(t, want.is(createRequest("/app/worker-xw")), "the second name again")
}

func TestFaultInjectionMatchesZnodeWhoseNumericNameChangesBetweenRuns(t *testing.T) {
	want := targetFor(t, "expire", createRequest("/runs/1159"), createRequest("/runs/1"))
	want.widen(record(createRequest("/runs/1200")))
	assert.True(t, want.is(createRequest("/runs/1200")), "the second name again")
	assert.False(t, want.is(createRequest("/runs/1")), "another znode of the baseline")
}

// A fault meant for worker-123-result must match worker-126-result in a later run, but not worker-125-heartbeat.
func TestFaultInjectionIgnoresProcessIDInZnodeName(t *testing.T) {
	want := targetFor(t, "expire", createRequest("/w/worker-123-result"), createRequest("/w/worker-123-heartbeat"))
	want.widen(record(createRequest("/w/worker-124-heartbeat")))
	assert.False(t, want.is(createRequest("/w/worker-125-heartbeat")), "a heartbeat after a run without a result")
	want.widen(record(createRequest("/w/worker-125-heartbeat"), createRequest("/w/worker-125-result")))
	assert.Equal(t, "expire create /w/worker-*-result at 1", want.rule.Text, "widened rule")
	assert.True(t, want.is(createRequest("/w/worker-126-result")), "the result of another process")
}
