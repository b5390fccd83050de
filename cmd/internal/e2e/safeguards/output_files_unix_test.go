//go:build linux || darwin

package safeguards_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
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
func TestEveryCommandIsListedInInputOrOutputFiles(t *testing.T) {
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
				t.Errorf("%q names a file: add it to outputFiles or inputFiles in cmd/internal/e2e/safeguards/output_files_unix_test.go", name)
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

	assert.Empty(t, unused, "unused entries of outputFiles and inputFiles in cmd/internal/e2e/safeguards/output_files_unix_test.go")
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
