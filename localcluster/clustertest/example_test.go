package clustertest_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// exampleTest stands for the *testing.T of a test, which an example does not have.
type exampleTest struct {
	testing.TB
	ends []func()
}

func (*exampleTest) Helper()                  {}
func (*exampleTest) Context() context.Context { return context.Background() }
func (e *exampleTest) Cleanup(f func())       { e.ends = append(e.ends, f) }
func (*exampleTest) Error(args ...any)        { fmt.Println(args...) }
func (*exampleTest) Fatal(args ...any)        { panic(fmt.Sprint(args...)) }

func (e *exampleTest) end() {
	for i := len(e.ends) - 1; i >= 0; i-- {
		e.ends[i]()
	}
}

func ExampleNew() {
	t := new(exampleTest) // in a test, its *testing.T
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
	t := new(exampleTest) // in a test, its *testing.T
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
