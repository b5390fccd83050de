package localcluster_test

import (
	"context"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// patience bounds every wait of these tests.
const patience = 2 * time.Minute

func TestMain(m *testing.M) {
	if code, ok := localcluster.Child(); ok {
		os.Exit(code)
	}
	switch os.Getenv("ZOOCTL_TEST_OWNER") {
	case "":
	case "seeding":
		os.Exit(seedingMain())
	case "up":
		_, _, err := localcluster.Up(context.Background(), localcluster.Spec{Name: "left", Size: 3})
		if err != nil {
			fmt.Println(err)
			os.Exit(1)
		}
		os.Exit(0)
	default:
		os.Exit(ownerMain())
	}
	os.Exit(m.Run())
}

// ownerMain is a process that owns a temporary cluster until it is killed.
func ownerMain() int {
	_, st, err := localcluster.Temporary(context.Background(), localcluster.Spec{Size: 3})
	if err != nil {
		fmt.Println("error", err)
		return 1
	}
	fmt.Println(st.Dir)
	for _, n := range st.Nodes {
		fmt.Println(n.PID)
	}
	fmt.Println("end")
	select {}
}

// engines are what the tests run on: the embedded one, or Apache ZooKeeper where it is
// required by ZOOCTL_TEST_APACHE=required. Continuous integration does both.
func engines() []string {
	if os.Getenv("ZOOCTL_TEST_APACHE") == "required" {
		return []string{"apache"}
	}
	return []string{"embedded"}
}

// fresh gives a test a state directory of its own and, at its end, sees to it that no
// process is left that has it in its arguments or environment.
func fresh(t *testing.T) context.Context {
	t.Helper()
	dir, err := os.MkdirTemp("", "zt-") // a socket's path must stay short
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("XDG_STATE_HOME", dir)
	testport.HoldDefaultPort(t)
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	t.Cleanup(func() {
		cancel()
		ctx, cancel := context.WithTimeout(context.Background(), patience) // a test that failed may have used up its own
		defer cancel()
		all, err := localcluster.List(ctx)
		if err != nil {
			t.Error(err)
		}
		for _, s := range all {
			c, err := localcluster.Open(s.Name)
			if err == nil {
				err = c.Down(ctx, false)
			}
			if err != nil {
				t.Errorf("down %s: %v", s.Name, err)
			}
		}
		clustertest.Until(t, "the end of every process", func() bool { return len(testproc.WithEnvironment(dir)) == 0 })
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	return ctx
}

func exists(file string) bool {
	_, err := os.Stat(file)
	return err == nil
}

func up(t *testing.T, ctx context.Context, spec localcluster.Spec) (*localcluster.Cluster, localcluster.Status) {
	t.Helper()
	st, already, err := localcluster.Up(ctx, spec)
	if err != nil || already {
		t.Fatalf("up: already %v, %v", already, err)
	}
	c, err := localcluster.Open(spec.Name)
	if err != nil {
		t.Fatal(err)
	}
	return c, st
}

func dial(t *testing.T, ctx context.Context, servers ...string) *ops.Conn {
	t.Helper()
	c, err := ops.Dial(ctx, ops.Config{Servers: servers, ConnectTimeout: 30 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// states returns the state of each server in order.
func states(st localcluster.Status) []string {
	var all []string
	for _, n := range st.Nodes {
		all = append(all, n.State)
	}
	return all
}

func count(all []string, s string) int {
	return len(slices.DeleteFunc(slices.Clone(all), func(x string) bool { return x != s }))
}
