//go:build linux || darwin

package safeguards_test

import (
	"encoding/json"
	"fmt"
	"maps"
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
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// outputFiles has a command line for each argument or flag that names an output file. F stands for the file name.
var outputFiles = map[string]struct {
	line    string
	stdout  bool // whether "-" means stdout; otherwise "-" is rejected
	resumes bool // whether the command reads the file on its next run to continue where it stopped
}{
	"export 2":      {line: "export /app F", stdout: true},
	"cp 2":          {line: "cp /app F"},
	"mv 2":          {line: "mv /app F"},
	"mirror 2":      {line: "mirror /app F --once", resumes: true},
	"watch --state": {line: "watch /app --state F --for 1ms", resumes: true},
	"proxy --log":   {line: "proxy --log F"},
	"server shim 1": {line: "server shim F"},
}

// inputFiles lists the arguments and flags that name input files. For example, "diff 2" is the second argument of
// "zooctl diff", and "--config" is that flag on any command.
var inputFiles = []string{
	"apply 1", "cp 1", "diff 1", "diff 2", "disk check 1", "disk log 1", "import 1", "mv 1", "plan 1", "source 1", "txn 1",
	"--baseline", "--compare", "--config", "--dist", "--file", "--seed",
	"--kerberos-cache", "--kerberos-config", "--tls-ca", "--tls-cert", "--tls-key",
}

// Every argument or flag that names a file must be listed in inputFiles or outputFiles.
func TestEveryFileArgumentIsClassifiedAsInputOrOutput(t *testing.T) {
	t.Parallel()
	unused := slices.AppendSeq(slices.Clone(inputFiles), maps.Keys(outputFiles))
	checkCommand := func(c *cobra.Command) {
		check := func(kind spec.Kind, which string) {
			name := cli.CommandName(c) + " " + which
			_, written := outputFiles[name]
			isFile := kind == spec.File || kind == spec.Location || kind == spec.Source
			if isFile {
				unused = slices.DeleteFunc(unused, func(entry string) bool { return entry == name || entry == which })
			}
			if isFile && !written && !slices.Contains(inputFiles, name) && !slices.Contains(inputFiles, which) {
				t.Errorf("%q names a file: add it to outputFiles or inputFiles", name)
			}
		}
		for i, arg := range spec.Of(c).Args {
			check(arg.Kind, fmt.Sprint(i+1))
		}
		c.LocalFlags().VisitAll(func(f *pflag.Flag) { check(spec.KindOf(f), "--"+f.Name) })
	}
	root := cmd.Tree()
	checkCommand(root) // the root command holds the global flags
	cmdtest.ForEachCommand(root, checkCommand)
	assert.Empty(t, unused, "unused entries in outputFiles and inputFiles")
}

// If the output file is "-", a command must either write to stdout or report a usage error.
func TestCommandsNeverCreateAnOutputFileNamedDash(t *testing.T) {
	testkind.Embedded(t, "the result does not depend on the server implementation")
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/app", "precious")
	for _, file := range outputFiles {
		line, d := strings.Replace(file.line, "F", "-", 1), &dialog{}
		status := o.run(line, d)
		if out := d.output.String(); file.stdout {
			assert.Equal(t, exit.OK, status, "exit code of %q:\n%s", line, out)
			assert.Contains(t, out, "precious", "output of %q", line)
		} else {
			assert.Equal(t, exit.Usage, status, "exit code of %q:\n%s", line, out)
		}
		if _, err := os.Stat("-"); err == nil {
			t.Errorf("%q created a file named '-', want no file", line)
			os.RemoveAll("-")
		}
	}
}

// Some commands read their output file on the next run, to continue where they stopped. They must warn if the previous
// run used a different chroot.
func TestCommandsWarnWhenReusingOutputFileWithDifferentChroot(t *testing.T) {
	testkind.Embedded(t, "the result does not depend on the server implementation")
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/app/a", "1")
	o.create("/two/app/a", "2")
	for name, file := range outputFiles {
		if !file.resumes {
			continue
		}
		for _, run := range []struct {
			context string
			warns   bool
		}{{"one", false}, {"protected", false}, {"two", true}, {"two", false}} {
			line := strings.Replace(file.line, "F", "~/"+strings.Fields(name)[0], 1) + " --context " + run.context
			o.checkMentions(line, "holds data from", run.warns)
		}
	}
}

func TestEmptyListsAreNeverPrintedAsJSONNull(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "the result does not depend on the server implementation")
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	rest := map[string]string{"acl set": " world:anyone", "acl add": " world:anyone:r", "acl rm": " ip:10.0.0.1"}
	null, emptyLists := regexp.MustCompile(`(?m)^null$|[a-z]s":null`), 0
	blocking := []string{"bench", "browse", "edit"} // these commands are skipped, because they wait for input or run for a long time
	var skipped []string
	cmdtest.ForEachCommand(cmd.Tree(), func(c *cobra.Command) {
		declared, name := spec.Of(c), cli.CommandName(c)
		least, _ := declared.ArgRange()
		mayWait := c.Flags().Lookup("wait") != nil || strings.Contains(name, "watch")
		if !declared.KindAt(0).IsZnode() || declared.Access < spec.AccessRead || spec.Has(c, spec.Program) || mayWait || (least > 1 && rest[name] == "") {
			return
		}
		if slices.Contains(blocking, name) {
			skipped = append(skipped, name)
			return
		}
		empty := "/" + strings.ReplaceAll(name, " ", "-")
		o.create("/one"+empty, "")
		for _, path := range []string{empty, empty + "/nothing*"} {
			line, d := name+" "+path+rest[name]+" -o json --timeout "+testwait.Timeout.String(), &dialog{}
			o.run(line, d)
			emptyLists += strings.Count(d.output.String(), "[]")
			assert.NotRegexp(t, null, d.output.String(), "output of %q", line)
		}
	})
	assert.GreaterOrEqual(t, emptyLists, 10, "number of empty lists printed")
	assert.ElementsMatch(t, blocking, skipped, "every exempt command should need its exemption")
}

// ambiguousYAMLValues returns n strings that a YAML 1.1 parser could mistake for keywords, numbers, times or syntax.
func ambiguousYAMLValues(n int) []string {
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

// yamlToJSON is a Python script that converts the YAML documents on stdin to JSON. It fails if a value is parsed as a
// timestamp, which JSON cannot represent.
const yamlToJSON = `
import json, sys, yaml
for document in yaml.safe_load_all(sys.stdin.buffer):
    print(json.dumps(document))
`

func TestExportedYAMLValuesAreUnchangedWhenParsedByPyYAML(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	python := testkind.PythonWithYAML(t)
	o := newOperator(t, clustertest.Start(t, 1))
	txn := []ops.Op{ops.CreateOp("/one/app", nil, ops.CreateOptions{})}
	for i, value := range ambiguousYAMLValues(2000) {
		txn = append(txn, ops.CreateOp(fmt.Sprint("/one/app/n", i), []byte(value), ops.CreateOptions{}))
	}
	must.Get(o.other.Multi(t.Context(), txn))(t)
	throughPython := func(file string) []byte {
		c := exec.CommandContext(t.Context(), "sh", "-c", `"$0" -c "$1" < "$2"`, python, yamlToJSON, filepath.Join(o.home, file))
		out, err := c.CombinedOutput()
		require.NoError(t, err, "reading %s with PyYAML: %s", file, out[max(len(out)-500, 0):])
		return out
	}
	o.mustRun("export /app ~/app.yaml")
	o.writeFile("app.json", string(throughPython("app.yaml")))
	o.mustRun("diff @~/app.json /app")

	o.mustRun("context add no -z 10:20")
	var config struct {
		Contexts map[string]struct{ Servers any }
	}
	require.NoError(t, json.Unmarshal(throughPython(".config/zooctl/config.yaml"), &config))
	assert.Contains(t, fmt.Sprint(config.Contexts["no"]), "10:20", "the context named 'no' as read by PyYAML")
}
