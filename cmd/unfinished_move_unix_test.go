//go:build linux || darwin

package cmd

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// mover moves a subtree that takes several transactions, beside a writer.
type mover struct {
	*operator

	from, to string
	want     map[string]string // the values, by the path below the root
	writes   int
}

// smallRequests makes a move of a few znodes take the steps of a large one.
const smallRequests = " --maxbuffer 2k"

func newMover(o *operator, n int, to string) *mover {
	m := &mover{operator: o, from: fmt.Sprint("/old", n), to: strings.Replace(to, "N", fmt.Sprint(n), 1), want: map[string]string{}}
	var txn []wire.MultiOp
	for _, below := range []string{"", "/a", "/a/x", "/b", "/c", "/c/y", "/d"} {
		m.want[below] = below + strings.Repeat(".", 300)
		txn = append(txn, ops.CreateOp("/one"+m.from+below, []byte(m.want[below]), ops.CreateOptions{}))
	}
	if _, err := o.other.Multi(o.t.Context(), txn); err != nil {
		o.t.Fatal(err)
	}
	return m
}

// write changes and creates znodes at the source, as far as it still exists.
func (m *mover) write() {
	m.writes++
	value := fmt.Sprint("written ", m.writes)
	if _, err := m.other.Set(m.t.Context(), "/one"+m.from+"/a/x", []byte(value), ops.Any); err == nil {
		m.want["/a/x"] = value
	}
	child := fmt.Sprint("/b/new", m.writes) // so a file becomes a folder
	if _, err := m.other.Create(m.t.Context(), "/one"+m.from+child, []byte(value), ops.CreateOptions{}); err == nil {
		m.want[child] = value
	}
}

// runUntil runs the move, and calls at before each line of its trace, with a function that ends it as a signal does.
func (m *mover) runUntil(at func(trace string, stop func())) (status int, output string) {
	ctx, stop := context.WithCancel(m.t.Context())
	defer stop()
	d := &dialog{onOutput: func(line string) { at(line, stop) }}
	env := map[string]string{"HOME": m.home, "ZOOCTL_CONTEXT": "one"}
	a := cli.New(cli.NoInput, d, d, func(name string) string { return env[name] }, newRoot)
	defer a.Shell.Close()
	status = a.Run(ctx, strings.Fields("mv "+m.from+" "+strings.Replace(m.to, "~", m.home, 1)+" --trace"+smallRequests))
	d.mu.Lock()
	defer d.mu.Unlock()
	return status, d.output.String()
}

// finish runs the line that the output names. A move that names none must have written nothing.
func (m *mover) finish(output string) {
	m.t.Helper()
	line := "mv " + m.from + " " + m.to
	if step, err := hinttest.Find("transfer.finishMove", output); err == nil {
		line = strings.TrimPrefix(step.Line, "zooctl ")
	} else if m.run("cp "+m.to+" /none --dry-run", &dialog{}) != exit.NotFound {
		m.t.Fatalf("the move has written, and does not say how to finish it:\n%s", output)
	}
	m.must(line)
}

func (m *mover) check(when string) {
	m.t.Helper()
	m.must("cp " + m.to + " /result")
	got := make(map[string]string)
	for v, err := range m.other.Scan(m.t.Context(), "/one/result", ops.ScanOptions{Data: true}) {
		if err != nil {
			m.t.Fatal(err)
		}
		got[strings.TrimPrefix(v.Path, "/one/result")] = string(v.Data)
	}
	if _, left, _ := m.other.Exists(m.t.Context(), "/one"+m.from); left || !maps.Equal(got, m.want) {
		m.t.Fatalf("%s: the source is left: %v; the target has\n%.20q\nwant\n%.20q", when, left, got, m.want)
	}
	if records, _ := filepath.Glob(filepath.Join(m.home, ".local/state/zooctl/moves/*")); len(records) > 0 {
		m.t.Fatalf("%s: %v is left", when, records)
	}
	m.other.Remove(m.t.Context(), "/one/result", ops.RemoveOptions{Recursive: true})
}

func TestAMoveCanBeFinishedFromEachRequest(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for name, to := range map[string]string{"znodes": "/newN", "ensemble": "two:/newN", "folder": "@~/newN/", "file": "@~/newN.yaml"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o, moves, unfinished := newOperator(t, servers), 0, 0
			for n, reached := 1, true; reached; n++ {
				for _, signal := range []bool{true, false} {
					if !signal && n%3 != 0 && !testkind.Nightly() {
						continue
					}
					moves++
					m, left := newMover(o, moves, to), n
					status, output := m.runUntil(func(_ string, stop func()) {
						if left--; left == 0 && signal {
							stop()
						} else if left == 0 {
							m.write()
						}
					})
					if reached = left <= 0; status != exit.OK {
						unfinished++
						m.write()
						m.finish(output)
					}
					m.check(fmt.Sprintf("request %d, signal %v", n, signal))
				}
			}
			if unfinished < 5 {
				t.Errorf("only %d of %d moves have stopped", unfinished, moves)
			}
		})
	}
}

// stopAtFirstWrite leaves a part of the copy.
func (m *mover) stopAtFirstWrite() (output string) {
	_, output = m.runUntil(func(trace string, stop func()) {
		if _, exists, _ := m.other.Exists(m.t.Context(), "/one"+m.to); exists {
			stop()
		}
	})
	return output
}

func TestAnUnfinishedMoveCarriesADeletionOver(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	m := newMover(newOperator(t, clustertest.Start(t, 1)), 1, "/new")
	output := m.stopAtFirstWrite()
	m.must("exists /new/a")
	m.must("rm -r " + m.from + "/a")
	delete(m.want, "/a")
	delete(m.want, "/a/x")
	m.finish(output)
	m.check("after a deletion")
}

func TestAnUnfinishedMoveKeepsWhatOthersWriteAtTheTarget(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "the kind of server makes no difference to it")
	t.Parallel()
	m := newMover(newOperator(t, clustertest.Start(t, 1)), 1, "/new")
	output := m.stopAtFirstWrite()
	m.must("create /new/theirs precious")
	m.must("set /new/a theirs")
	m.expect(exit.CannotCreate, "mv "+m.from+" /new", &dialog{})
	m.must("set " + m.from + "/a theirs")
	m.want["/theirs"], m.want["/a"] = "precious", "theirs"
	m.finish(output)
	m.check("after writes at the target")
}

func TestAMoveToAFolderSurvivesAHalfWrittenFolder(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "the kind of server makes no difference to it")
	t.Parallel()
	m := newMover(newOperator(t, clustertest.Start(t, 1)), 1, "@~/new/")
	m.must("acl set " + m.from + "/a world:anyone:crwa")
	m.expect(exit.NotAuthorized, "mv "+m.from+" "+m.to, &dialog{})
	m.must("acl set " + m.from + "/a world:anyone:cdrwa")
	m.write()
	// What a move leaves that is killed while it replaces the files.
	records, _ := filepath.Glob(filepath.Join(m.home, ".local/state/zooctl/moves/*"))
	m.must("cp " + m.to + " @" + records[0] + ".jsonl")
	m.file("new/.zooctl-missing", `{"path":"","reason":"unfinished"}`)
	if err := os.Remove(filepath.Join(m.home, "new/d")); err != nil {
		t.Fatal(err)
	}
	m.must("mv " + m.from + " " + m.to)
	m.check("after a kill")
}

func TestAMoveWithoutARecordSaysSoAndLosesNothing(t *testing.T) {
	testkind.Embedded(t, "the kind of server makes no difference to it")
	t.Parallel()
	m := newMover(newOperator(t, clustertest.Start(t, 1)), 1, "@~/new/")
	m.file(".local", "a file where the folder of the records would be")
	m.must("acl set " + m.from + "/a world:anyone:crwa")
	d := &dialog{}
	m.expect(exit.NotAuthorized, "mv "+m.from+" "+m.to, d)
	if !strings.Contains(d.output.String(), "no record of the move") {
		t.Errorf("it promises too much:\n%s", &d.output)
	}
	m.must("acl set " + m.from + "/a world:anyone:cdrwa")
	m.write()
	m.expect(exit.CannotCreate, "mv "+m.from+" "+m.to, &dialog{})
	m.must("mv " + m.from + " @~/rest/")
	m.must("cp @~/rest/ /result")
	m.must("cp " + m.to + " /result --keep-existing")
	m.to = "/whole"
	m.must("mv /result /whole")
	m.check("without a record")
}
