package clustertest_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// judgedTest is a test whose failures another test looks at.
type judgedTest struct {
	testing.TB
	ends        []func()
	errors, log string
}

func (j *judgedTest) Cleanup(f func())  { j.ends = append(j.ends, f) }
func (j *judgedTest) Error(args ...any) { j.errors += fmt.Sprintln(args...) }
func (j *judgedTest) Log(args ...any)   { j.log += fmt.Sprintln(args...) }
func (j *judgedTest) Failed() bool      { return j.errors != "" }

func TestRulesComeAndGoAndMustFire(t *testing.T) {
	judged := &judgedTest{TB: t}
	zk := clustertest.New(judged)
	proxy := zk.Proxy()
	conn := proxy.Connect()
	create := func(path string) error {
		_, err := conn.Create(t.Context(), path, nil, ops.CreateOptions{})
		return err
	}
	refusal := proxy.Fault("error NoAuth create /jobs")
	proxy.Fault("lose-reply create /job/* once")
	proxy.OptionalFault("expire /never")
	if err := create("/jobs"); !errors.Is(err, ops.ErrNoAuth) {
		t.Errorf("with the rule: %v", err)
	}
	refusal.Wait()
	refusal.Remove()
	if err := errors.Join(create("/jobs"), create("/jobs/a")); err != nil || judged.Failed() {
		t.Errorf("without the rule: %v, %s", err, judged.errors)
	}
	if !slices.ContainsFunc(proxy.Trace(), func(l clustertest.TraceLine) bool { return l.Path == "/jobs/a" && l.Result == "ok" }) {
		t.Errorf("the trace is %v", proxy.Trace())
	}
	if clustertest.Engine() == "embedded" { // a JVM takes seconds
		zk.Restart("1")
		clustertest.Children(t, conn, "/jobs")
	}
	for _, end := range slices.Backward(judged.ends) {
		end()
	}
	const want = "the rule 'lose-reply create /job/* once' never fired: it matched no request; the nearest were: create /jobs, create /jobs/a"
	if !strings.HasPrefix(judged.errors, want) || strings.Count(judged.errors, "\n") != 1 {
		t.Errorf("the test fails with %q", judged.errors)
	}
	if !strings.Contains(judged.log, "fault: error NoAuth create /jobs") {
		t.Errorf("the log has no trace: %s", judged.log)
	}
}

func TestCleanUpCannotFireARuleOfTheTest(t *testing.T) {
	testkind.Embedded(t, "the servers do not matter")
	judged := &judgedTest{TB: t}
	proxy := clustertest.New(judged).Proxy()
	proxy.Connect()
	proxy.Fault("delay 1ms closeSession")
	proxy.Fault("expire /removed").Remove()
	for _, end := range slices.Backward(judged.ends) {
		end()
	}
	if !strings.Contains(judged.errors, "'delay 1ms closeSession' never fired") || strings.Count(judged.errors, "never fired") != 2 {
		t.Errorf("the test fails with %q", judged.errors)
	}
}

// partialTB is a hand-written testing.TB that predates the Context method.
type partialTB struct {
	testing.TB // nil

	real *testing.T
}

func (partialTB) Helper()            {}
func (partialTB) Failed() bool       { return false }
func (p partialTB) Cleanup(f func()) { p.real.Cleanup(f) }

func TestOptionalFaultWorksWithoutTBContext(t *testing.T) {
	proxy := clustertest.New(t).Proxy()
	proxy.For(partialTB{real: t}).OptionalFault("error NoAuth getData")
	if _, _, err := proxy.Connect().Get(t.Context(), "/"); !errors.Is(err, ops.ErrNoAuth) {
		t.Errorf("Get(/) = %v, want %v", err, ops.ErrNoAuth)
	}
}
