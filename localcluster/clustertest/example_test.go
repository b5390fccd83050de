package clustertest_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// exampleTest is a minimal testing.TB for Example functions, which have no *testing.T.
type exampleTest struct {
	testing.TB
	cleanups []func()
}

func (*exampleTest) Helper()                  {}
func (*exampleTest) Context() context.Context { return context.Background() }
func (e *exampleTest) Cleanup(f func())       { e.cleanups = append(e.cleanups, f) }
func (*exampleTest) Error(args ...any)        { fmt.Println(args...) }
func (*exampleTest) Fatal(args ...any)        { panic(fmt.Sprint(args...)) }

func (e *exampleTest) end() {
	for _, cleanup := range slices.Backward(e.cleanups) {
		cleanup()
	}
}

func ExampleNew() {
	t := new(exampleTest) // in a real test, use the *testing.T
	defer t.end()

	zk := clustertest.New(t, clustertest.Size(3))
	conn := zk.Connect()
	if _, err := conn.Create(t.Context(), "/greeting", []byte("hello"), ops.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	zk.Kill("leader")
	value, _, err := conn.Get(t.Context(), "/greeting")
	fmt.Println(string(value), err)
	// Output: hello <nil>
}

func ExampleEnsemble_Expire() {
	t := new(exampleTest) // in a real test, use the *testing.T
	defer t.end()

	zk := clustertest.New(t)
	member, watcher := zk.Connect(), zk.Connect()
	if _, err := member.Create(t.Context(), "/member", nil, ops.CreateOptions{Ephemeral: true}); err != nil {
		t.Fatal(err)
	}
	zk.Expire(member.SessionID())
	<-member.Lost()
	_, there, err := watcher.Exists(t.Context(), "/member")
	fmt.Println(there, err)
	// Output: false <nil>
}
