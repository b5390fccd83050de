//go:build linux || darwin

package cmd

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// pathUse is a line that succeeds at /p/r once given has made that znode.
type pathUse struct {
	given, args string
	status      int  // below a parent that allows no children
	replaces    bool // to replace any value is what the command is for
}

const emptyPath = "mkdir -p /p/r"

// pathUses has each command that writes at or below a path. One without args is not tried, for the reason in given.
var pathUses = map[string]pathUse{
	"mkdir":     {given: emptyPath, args: "-p /p/r"},
	"create":    {given: emptyPath, args: "-p /p/r", status: 77},
	"set":       {given: emptyPath, args: "--create /p/r v", replaces: true},
	"touch":     {given: emptyPath, args: "/p/r"},
	"import":    {given: emptyPath, args: "~/conf /p/r"},
	"apply":     {given: emptyPath, args: "~/conf /p/r"},
	"cp":        {given: emptyPath, args: "@~/conf /p/r"},
	"quota set": {given: emptyPath, args: "/p/r --znodes 9"},

	"barrier set":    {given: emptyPath, args: "/p/r"},
	"barrier clear":  {given: emptyPath, args: "/p/r"},
	"barrier enter":  {given: "barrier enter /p/r -n 1", args: "/p/r -n 1"},
	"barrier run":    {given: emptyPath, args: "/p/r -n 1 -- true"},
	"latch create":   {given: "latch create /p/r 1", args: "/p/r 1", status: 77},
	"latch hit":      {given: "latch create /p/r 1", args: "/p/r"},
	"counter add":    {given: "counter set /p/r 1", args: "/p/r"},
	"counter cas":    {given: "counter set /p/r 1", args: "/p/r 1 2"},
	"counter set":    {given: emptyPath, args: "/p/r 1"},
	"counter next":   {given: emptyPath, args: "/p/r"},
	"lock run":       {given: emptyPath, args: "/p/r -- true"},
	"elect run":      {given: emptyPath, args: "/p/r -- true"},
	"group join":     {given: emptyPath, args: "/p/r me -- true"},
	"semaphore run":  {given: emptyPath, args: "/p/r --permits 1 -- true"},
	"semaphore take": {given: emptyPath, args: "/p/r --permits 1 --id me"},
	"queue push":     {given: emptyPath, args: "/p/r v"},
	"queue pop":      {given: "queue push /p/r v", args: "/p/r"},
	"queue clear":    {given: "queue push /p/r v", args: "/p/r --yes"},
	"queue work":     {given: "queue push /p/r v", args: "/p/r --until-empty -- true"},
	"pool init":      {given: emptyPath, args: "/p/r"},
	"pool submit":    {given: emptyPath, args: "/p/r task"},
	"pool wait":      {given: "pool init /p/r", args: "/p/r"},
	"pool worker":    {given: emptyPath, args: "/p/r --until-empty -- true"},

	"lock hold":  {given: "it queues as lock run does"},
	"pool shard": {given: "it never ends by itself"},
	"bench":      {given: "it works below a znode of its own"},
	"update":     {given: "it creates nothing"},
}

// eachPathUse calls try for the lines of pathUses, each in a tree of its own.
func eachPathUse(t *testing.T, try func(o *operator, line string, use pathUse)) {
	servers := clustertest.Start(t, 1)
	each(Tree(), func(c *cobra.Command) {
		declared, name := spec.Of(c), cli.CommandName(c)
		use, listed := pathUses[name]
		if !listed && declared.Access == spec.AccessWrite && declared.KindAt(0) == spec.Znode && !spec.Has(c, spec.CreatesNothing) {
			t.Errorf("%s writes at a path: add it to pathUses", name)
		}
		if use.args == "" {
			return
		}
		t.Run(name, func(t *testing.T) {
			o := newOperator(t, servers)
			if err := os.Mkdir(o.home+"/conf", 0o700); err != nil {
				t.Fatal(err)
			}
			o.file("conf/workers", "5")
			defer o.run("quota rm /p/r", &dialog{}) // it would outlast the tree
			try(o, name+" "+use.args, use)
		})
	})
}

// runAny runs a line, in a process of its own if it starts others.
func (o *operator) runAny(line string, d *dialog) int {
	if strings.Contains(line, " -- ") || strings.HasPrefix(line, "barrier enter") {
		return o.runProcess(line, d)
	}
	return o.run(line, d)
}

func TestNoCommandNeedsToCreateWhatExists(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	eachPathUse(t, func(o *operator, line string, use pathUse) {
		d := &dialog{}
		if status := o.runAny(use.given, d); status != 0 {
			o.t.Fatalf("%s: status %d\n%s", use.given, status, &d.output)
		}
		o.must("acl set /p world:anyone:da")
		defer o.must("acl set /p world:anyone") // tests share an Apache ensemble, and the next one deletes this tree
		if status := o.runAny(line, d); status != use.status {
			o.t.Errorf("%s below a closed parent: status %d, want %d\n%s", line, status, use.status, &d.output)
		}
	})
}

func TestNoCommandLosesAForeignValue(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	const value = "02:00-04:00"
	eachPathUse(t, func(o *operator, line string, use pathUse) {
		if use.replaces {
			return
		}
		o.create("/one/p/r", value)
		isKept := func() bool {
			data, _, err := o.other.Get(o.t.Context(), "/one/p/r")
			return err == nil && bytes.Equal(data, []byte(value))
		}
		d := &dialog{}
		if o.runAny(line, d); !isKept() {
			o.run("undo", d)
		}
		if !isKept() {
			o.t.Errorf("%s has lost the value, and undo does not restore it\n%s", line, &d.output)
		}
	})
}

func TestBarrierRunKeepsAForeignReadyForUndo(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/job/ready", "since Monday")
	d := &dialog{}
	if status := o.runAny("barrier run /job -n 1 -- true", d); status != 0 {
		t.Fatalf("status %d\n%s", status, &d.output)
	}
	o.must("undo")
	if data, _, err := o.other.Get(t.Context(), "/one/job/ready"); string(data) != "since Monday" {
		t.Errorf("after undo: %q, %v", data, err)
	}
}

func TestCreateWithParentsFinishesOrWritesNothing(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	before := o.contents()
	for _, line := range []string{
		"create -p --acl world:anyone:r /a/b/c v", "create -p -s --acl world:anyone:r /a/b-", "create -p --default-acl world:anyone:r /a/b",
		"mkdir -p --default-acl world:anyone:r /a/b", "set --create --default-acl world:anyone:r /a/b v", "touch --default-acl world:anyone:r /a/b",
	} {
		o.expect(77, line, &dialog{})
		o.holds(before, line)
	}
	o.must("create -p -c --acl world:anyone:cdr /a/b/c v")
	for _, path := range []string{"/one/a", "/one/a/b", "/one/a/b/c"} {
		acl, _, err := o.other.ACL(t.Context(), path)
		if want := []wire.ACL{{Scheme: "world", ID: "anyone", Perms: wire.PermCreate | wire.PermDelete | wire.PermRead}}; !slices.Equal(acl, want) {
			t.Errorf("%s has %v, %v", path, acl, err)
		}
	}
	_, err := o.other.Create(t.Context(), "/one/a/b/c", nil, ops.CreateOptions{Parents: true, ACL: wire.WorldACL()})
	if !errors.Is(err, ops.ErrNodeExists) {
		t.Errorf("a second time: %v", err)
	}
}
