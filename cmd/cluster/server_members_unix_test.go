//go:build unix

package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// fleet is up to four servers with files that have only the default settings.
type fleet struct {
	t       *testing.T
	dir     string
	ports   []int // of server N: [N] for clients, [5+N] and [10+N] for servers
	running map[int]*served
	extra   string // more lines for each file
}

type served struct {
	stop  context.CancelFunc
	ended chan struct{}
	err   error
}

func newFleet(t *testing.T) *fleet {
	testkind.Embedded(t, "it is about zooctl server")
	t.Parallel()
	f := &fleet{t: t, dir: t.TempDir(), ports: cmdtest.FreePorts(t, 15), running: map[int]*served{}}
	cmdtest.WriteFile(t, f.file("secret", 0), strings.Repeat("s", 16))
	t.Cleanup(func() { f.stop(1, 2, 3, 4) })
	return f
}

func (f *fleet) file(kind string, id int) string { return filepath.Join(f.dir, fmt.Sprint(kind, id)) }
func (f *fleet) address(id int) string           { return fmt.Sprint("127.0.0.1:", f.ports[id]) }

func (f *fleet) start(members []int, ids ...int) {
	for _, id := range ids {
		text := fmt.Sprintf("initLimit=10\nsyncLimit=5\nadmin.enableServer=false\ndataDir=%s\nclientPort=%d\nzooctl.secretFile=%s\n", f.file("data", id), f.ports[id], f.file("secret", 0))
		for _, m := range members {
			text += fmt.Sprintf("server.%d=127.0.0.1:%d:%d\n", m, f.ports[5+m], f.ports[10+m])
		}
		cmdtest.WriteFile(f.t, f.file("cfg", id), text+f.extra)
		log, err := os.Create(f.file("log", id))
		if err != nil {
			f.t.Fatal(err)
		}
		ctx, stop := context.WithCancel(context.Background())
		s := &served{stop: stop, ended: make(chan struct{})}
		f.running[id] = s
		go func() {
			defer close(s.ended)
			defer log.Close()
			s.err = localcluster.Serve(ctx, localcluster.ServeOptions{Config: f.file("cfg", id), ID: id, Log: log})
		}()
	}
}

func (f *fleet) stop(ids ...int) {
	for _, id := range ids {
		if s := f.running[id]; s != nil {
			s.stop()
			<-s.ended
			delete(f.running, id)
			if f.t.Failed() {
				f.t.Logf("server %d: %v\n%s", id, s.err, f.awaitLog(id, ""))
			}
		}
	}
}

// awaitRefusal returns the error with which a server ends by itself.
func (f *fleet) awaitRefusal(id int) string {
	f.t.Helper()
	<-f.running[id].ended
	err := f.running[id].err
	if !errors.Is(err, localcluster.ErrData) {
		f.t.Fatalf("server %d has ended with %v", id, err)
	}
	return err.Error()
}

func (f *fleet) awaitLog(id int, text string) (log string) {
	f.t.Helper()
	clustertest.Until(f.t, fmt.Sprintf("server %d logs %q", id, text), func() bool {
		b, _ := os.ReadFile(f.file("log", id))
		log = string(b)
		return strings.Contains(log, text)
	})
	return log
}

func (f *fleet) moveAway(folder string) {
	f.t.Helper()
	if err := os.Rename(folder, filepath.Join(f.t.TempDir(), "old")); err != nil {
		f.t.Fatal(err)
	}
}

func (f *fleet) wipe(id int) { f.moveAway(filepath.Join(f.file("data", id), "zooctl")) }

// through runs op on one server until it succeeds: the members change meanwhile.
func (f *fleet) through(id int, op func(*ops.Conn) error) {
	f.t.Helper()
	clustertest.Until(f.t, fmt.Sprintf("server %d serves", id), func() bool {
		conn, err := ops.Dial(f.t.Context(), ops.Config{Servers: []string{f.address(id)}})
		if err != nil {
			return false
		}
		defer conn.Close()
		return op(conn) == nil
	})
}

func (f *fleet) write(id int, path string) {
	f.t.Helper()
	f.through(id, func(conn *ops.Conn) error {
		if _, err := conn.Create(f.t.Context(), path, nil, ops.CreateOptions{}); !errors.Is(err, ops.ErrNodeExists) {
			return err
		}
		return nil
	})
}

func (f *fleet) want(name string, ids ...int) {
	f.t.Helper()
	for _, id := range ids {
		f.through(id, func(conn *ops.Conn) error {
			names, err := conn.FreshChildren(f.t.Context(), "/")
			if err == nil && !slices.Contains(names, name) {
				f.t.Fatalf("server %d has %q, without %s", id, names, name)
			}
			return err
		})
	}
}

var three = []int{1, 2, 3}

func TestSingleServerDoesNotServeAloneAmongOtherVoters(t *testing.T) {
	f := newFleet(t)
	f.start(nil, 1)
	f.write(1, "/kept")
	f.stop(1)
	f.start(three, 1)
	said, backup := f.awaitRefusal(1), "FILE="+f.file("backup", 0)+".yaml"
	f.start([]int{1}, 1)
	f.want("kept", 1)
	hinttest.Follow(t, "localcluster.growStandalone", said, "SERVER="+f.address(1), backup)
	f.stop(1)
	step, _ := hinttest.Find("localcluster.growStandalone", said) // Follow has found it
	f.moveAway(step.Values["folder"])
	f.start(three, three...)
	f.want("zookeeper", 1)
	hinttest.Follow(t, "localcluster.growStandalone:2", said, "SERVERS="+f.address(1), backup)
	f.want("kept", three...)
}

// leaveSingle leaves the data of an ensemble that has only server 1, and can grow.
func (f *fleet) leaveSingle() {
	f.extra = "reconfigEnabled=true\nstandaloneEnabled=false\nskipACL=yes\n"
	f.start([]int{1}, 1)
	f.write(1, "/kept")
	f.stop(1)
}

func TestSingleServerThatListsOtherVotersAddsThem(t *testing.T) {
	f := newFleet(t)
	f.leaveSingle()
	f.start(three, 2, 1)
	f.want("kept", 1)
	f.start([]int{1, 3}, 3)
	said := f.awaitLog(1, "remain in effect")
	for _, id := range []int{2, 3} {
		f.awaitLog(id, "waiting to be added")
		hinttest.Follow(t, "localcluster.addToSingle", said, "SERVER="+f.address(1), fmt.Sprintf("LINE=server.%d=127.0.0.1:%d:%d;%s", id, f.ports[5+id], f.ports[10+id], f.address(id)))
		f.want("kept", id)
	}
}

func TestSingleServerThatCanGrowServesNoSecondTree(t *testing.T) {
	f := newFleet(t)
	f.leaveSingle()
	f.start(three, 2, 3)
	f.write(2, "/other")
	f.want("other", 3)
	f.start(three, 1)
	if said := f.awaitRefusal(1); !strings.Contains(said, "belongs to another ensemble") || strings.Contains(f.awaitLog(1, ""), "here: leader") {
		t.Errorf("server 1 has served, or has ended with %s", said)
	}

	f.stop(2, 3)
	f.start(three, 1)
	f.want("kept", 1)
	f.start(three, 2)
	f.awaitRefusal(1)
}

func TestStoredMembersStayAndMovedOnesAreShown(t *testing.T) {
	testkind.Slow(t)
	f := newFleet(t)
	f.start(three, three...)
	f.write(1, "/kept")
	f.stop(three...)
	f.ports[5+2] = f.ports[0]
	replaced := []int{1, 2, 4}
	f.start(replaced, replaced...)
	said, backup := f.awaitLog(1, "lists the members 1, 2, 4, but the stored members 1, 2, 3 remain in effect"), "FILE="+f.file("backup", 0)+".yaml"
	f.through(1, func(conn *ops.Conn) error {
		config, _, err := conn.EnsembleConfig(t.Context())
		if err == nil && !strings.Contains(string(config), fmt.Sprintf("server.2=127.0.0.1:%d:", f.ports[0])) {
			t.Errorf("the members are shown as %s", config)
		}
		return err
	})
	hinttest.Follow(t, "localcluster.moveToNewMembers", said, "SERVERS="+f.address(1), backup)
	f.stop(replaced...)
	for _, id := range replaced {
		f.wipe(id)
	}
	f.start(replaced, replaced...)
	f.want("zookeeper", 4)
	hinttest.Follow(t, "localcluster.moveToNewMembers:2", said, "SERVERS="+f.address(4), backup)
	f.want("kept", replaced...)
}

func TestLogSaysHowToReconfigure(t *testing.T) {
	f := newFleet(t)
	f.extra = "reconfigEnabled=true\nskipACL=yes\n"
	f.start(three, three...)
	f.write(1, "/kept")
	f.stop(three...)
	f.start([]int{1, 2, 4}, 1, 2, 4)
	f.start(three, 3)
	f.want("kept", three...)
	f.awaitLog(4, "waiting to be added")
	said, servers := f.awaitLog(1, "remain in effect"), "SERVERS="+strings.Join([]string{f.address(1), f.address(2), f.address(3), f.address(4)}, ",")
	hinttest.Follow(t, "localcluster.reconfigureMembers", said, servers, fmt.Sprintf("LINE=server.4=127.0.0.1:%d:%d;%s", f.ports[5+4], f.ports[10+4], f.address(4)))
	f.want("kept", 4)
	hinttest.Follow(t, "localcluster.reconfigureMembers:2", said, servers, "ID=3")
	f.awaitLog(1, "3 (has left)")
	f.stop(1)
	f.start([]int{1, 2, 4}, 1)
	if said := f.awaitLog(1, "serves clients"); strings.Contains(said, "remain in effect") {
		t.Error("the file still differs from the members")
	}
}

// Only servers 1 and 3 have the write. If 3 voted without it, 2 would win.
func TestMemberThatHasLostItsDataReturnsAndLosesNoWrite(t *testing.T) {
	testkind.Slow(t)
	f := newFleet(t)
	f.start(three, three...)
	f.want("zookeeper", three...)
	f.stop(2)
	f.write(3, "/acknowledged")
	f.stop(1, 3)
	f.wipe(3)
	f.start(three, 2, 3)
	if said := f.awaitLog(3, "waits to get it from the leader"); strings.Contains(said, "stopping") {
		t.Error("server 3 says that it stops")
	}
	f.awaitLog(2, "peer 3")
	f.start(three, 1)
	f.want("acknowledged", three...)
	f.awaitLog(3, ": [1 2 3]")

	f.stop(three...)
	f.start(three, three...)
	f.write(3, "/after-a-restart")
	f.stop(3)
	f.wipe(3)
	f.start(three, 3)
	f.want("after-a-restart", 3)
}

func TestLastServerWithDataSaysHowToGoOn(t *testing.T) {
	testkind.Slow(t)
	f := newFleet(t)
	f.start(three, three...)
	f.write(1, "/kept")
	f.want("kept", three...)
	f.stop(2, 3)
	for _, id := range []int{2, 3} {
		f.wipe(id)
		f.start(three, id)
		f.awaitLog(id, "waits to get it from the leader")
	}
	said := f.awaitLog(1, "2 of 3 voters have lost their data")
	f.stop(1)
	hinttest.Follow(t, "consensus.continueWithThisData", said)
	f.start(three, 1)
	f.want("kept", three...)
}

// Two emptied servers that meet nobody else are a new ensemble, whose entries must not mix with the old ones.
func TestMemberWithDataOfAnotherEnsembleStops(t *testing.T) {
	testkind.Slow(t)
	f := newFleet(t)
	f.start(three, three...)
	f.write(1, "/kept")
	f.want("kept", three...)
	f.stop(three...)
	f.wipe(3)
	aside := f.file("aside", 2)
	if err := os.Rename(f.file("data", 2), aside); err != nil {
		t.Fatal(err)
	}
	f.start(three, 2, 3)
	f.write(3, "/foreign")
	f.stop(2, 3)
	if err := errors.Join(os.RemoveAll(f.file("data", 2)), os.Rename(aside, f.file("data", 2))); err != nil {
		t.Fatal(err)
	}
	f.start(three, three...)
	f.moveAway(hinttest.Values(t, "localcluster.startWithoutData", f.awaitRefusal(3))["folder"])
	f.start(three, 3)
	f.want("kept", three...)
}
