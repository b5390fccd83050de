//go:build linux || darwin

package cmd

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// writtenFiles has a line for each argument and flag that names a file to write, which is its F.
var writtenFiles = map[string]struct {
	line   string
	stdout bool // "-" is stdout; otherwise it is refused
	kept   bool // the next run goes on from the file
}{
	"export 2":      {line: "export /app F", stdout: true},
	"cp 2":          {line: "cp /app F"},
	"mv 2":          {line: "mv /app F"},
	"mirror 2":      {line: "mirror /app F --once", kept: true},
	"watch --state": {line: "watch /app --state F --for 1ms", kept: true},
	"proxy --log":   {line: "proxy --log F"},
	"server shim 1": {line: "server shim F"},
}

// readFiles are the other arguments and flags that name files. A flag alone stands for that of every command.
var readFiles = []string{
	"apply 1", "cp 1", "diff 1", "diff 2", "disk check 1", "disk log 1", "import 1", "mv 1", "plan 1", "source 1", "txn 1",
	"--baseline", "--compare", "--config", "--dist", "--file", "--seed",
	"--kerberos-cache", "--kerberos-config", "--tls-ca", "--tls-cert", "--tls-key",
}

func TestEveryFileIsKnownAsReadOrWritten(t *testing.T) {
	t.Parallel()
	each(Tree(), func(c *cobra.Command) {
		check := func(kind spec.Kind, which string) {
			name := cli.CommandName(c) + " " + which
			_, written := writtenFiles[name]
			isFile := kind == spec.File || kind == spec.Location || kind == spec.Source
			if isFile && !written && !slices.Contains(readFiles, name) && !slices.Contains(readFiles, which) {
				t.Errorf("%q names a file, and belongs into writtenFiles or readFiles", name)
			}
		}
		for i, arg := range spec.Of(c).Args {
			check(arg.Kind, fmt.Sprint(i+1))
		}
		c.LocalFlags().VisitAll(func(f *pflag.Flag) { check(spec.KindOf(f), "--"+f.Name) })
	})
}

func TestADashIsStdoutOrRefused(t *testing.T) {
	testkind.Embedded(t, "the kind of server makes no difference to it")
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/app", "precious")
	for _, file := range writtenFiles {
		line, d := strings.Replace(file.line, "F", "-", 1), &dialog{}
		status := o.run(line, d)
		if file.stdout && (status != exit.OK || !strings.Contains(d.output.String(), "precious")) || !file.stdout && status != exit.Usage {
			t.Errorf("%s: status %d: %s", line, status, &d.output)
		}
		if _, err := os.Stat("-"); err == nil {
			t.Errorf("%s has written a file", line)
			os.RemoveAll("-")
		}
	}
}

func TestAKeptFileKnowsItsTree(t *testing.T) {
	testkind.Embedded(t, "the kind of server makes no difference to it")
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/app/a", "1")
	o.create("/two/app/a", "2")
	for name, file := range writtenFiles {
		if !file.kept {
			continue
		}
		for _, run := range []struct {
			context string
			warns   bool
		}{{"one", false}, {"protected", false}, {"two", true}, {"two", false}} {
			line, d := strings.Replace(file.line, "F", "~/"+strings.Fields(name)[0], 1)+" --context "+run.context, &dialog{}
			if o.expect(exit.OK, line, d); strings.Contains(d.output.String(), "holds data from") != run.warns {
				t.Errorf("%s: %q", line, &d.output)
			}
		}
	}
}

func TestNoCommandPrintsNullForNothing(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "the kind of server makes no difference to it")
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	rest := map[string]string{"acl set": " world:anyone", "acl add": " world:anyone:r", "acl rm": " ip:10.0.0.1"}
	null, answers := regexp.MustCompile(`(?m)^null$|[a-z]s":null`), 0
	each(Tree(), func(c *cobra.Command) {
		declared, name := spec.Of(c), cli.CommandName(c)
		least, _ := declared.ArgRange()
		mayWait := c.Flags().Lookup("wait") != nil || strings.Contains(name, "watch") || name == "bench" || name == "browse" || name == "edit"
		if !declared.KindAt(0).IsZnode() || declared.Access < spec.AccessRead || spec.Has(c, spec.Program) || mayWait || (least > 1 && rest[name] == "") {
			return
		}
		empty := "/" + strings.ReplaceAll(name, " ", "-")
		o.create("/one"+empty, "")
		for _, path := range []string{empty, empty + "/nothing*"} {
			line, d := name+" "+path+rest[name]+" -o json --timeout 5s", &dialog{}
			o.run(line, d)
			answers += strings.Count(d.output.String(), "[]")
			if null.MatchString(d.output.String()) {
				t.Errorf("%s: %s", line, &d.output)
			}
		}
	})
	if answers < 10 {
		t.Errorf("only %d lists were empty", answers)
	}
}

// misreadValues returns values that resemble the words, numbers, times and syntax of YAML 1.1.
func misreadValues(n int) []string {
	values := strings.Split("=|<<|yes|NO|off|y|~|null|10:20|1:2:3.5|1_000|017|0x_f|0b1|1.|._|1e3|.NaN|2001-01-01|2001-1-1 1:02:03 +1|"+
		"2001-13-45|0xFFFFFFFFFFFFFFFFFFFFFF|\xd3\x11\x45\x14\x51\x45\x14\x51\x45\x14\x51\x45\x14\x51\x45\x14\x51\x45|a\n\tb\n\n|\u0085|\ufeff|😀|- a|? ", "|")
	parts := strings.Split("0|1|9|59|:|_|.|-|+|e|x|b|on|No|=|2026-01-02|T| |10:20:30|Z|\n|\t|#|'|\"|é|,|?", "|")
	random := rand.New(rand.NewPCG(1, 2))
	for len(values) < n {
		var value string
		for range 1 + random.IntN(4) {
			value += parts[random.IntN(len(parts))]
		}
		values = append(values, value)
	}
	return values
}

// loadAndDump prints the YAML documents of stdin as JSON. It fails for a time, which JSON does not have.
const loadAndDump = `
import json, sys, yaml
for document in yaml.safe_load_all(sys.stdin.buffer):
    print(json.dumps(document))
`

func TestPyYAMLReadsAnExportUnchanged(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	python := testkind.PythonWithYAML(t)
	o := newOperator(t, clustertest.Start(t, 1))
	txn := []ops.Op{ops.CreateOp("/one/app", nil, ops.CreateOptions{})}
	for i, value := range misreadValues(2000) {
		txn = append(txn, ops.CreateOp(fmt.Sprint("/one/app/n", i), []byte(value), ops.CreateOptions{}))
	}
	if _, err := o.other.Multi(t.Context(), txn); err != nil {
		t.Fatal(err)
	}
	throughPython := func(file string) []byte {
		c := exec.CommandContext(t.Context(), "sh", "-c", `"$0" -c "$1" < "$2"`, python, loadAndDump, filepath.Join(o.home, file))
		out, err := c.CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", file, err, out[max(len(out)-500, 0):])
		}
		return out
	}
	o.must("export /app ~/app.yaml")
	o.file("app.json", string(throughPython("app.yaml")))
	o.must("diff @~/app.json /app")

	o.must("context add no -z 10:20")
	var config struct {
		Contexts map[string]struct{ Servers any }
	}
	if err := json.Unmarshal(throughPython(".config/zooctl/config.yaml"), &config); err != nil || !strings.Contains(fmt.Sprint(config.Contexts["no"]), "10:20") {
		t.Errorf("the contexts are read as %v, %v", config, err)
	}
}
