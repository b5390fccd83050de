//go:build linux || darwin

package cmd_test

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/scripts/scripttest"
)

var keeperScript = flag.String("keeper-script", "", "the only script file that TestKeeperScripts runs")

// keeperExceptions returns the test scripts that are expected to fail on ClickHouse Keeper, as listed in
// testdata/keeper_exceptions.txt.
func keeperExceptions(t *testing.T) (files []string) {
	t.Helper()
	for line := range strings.Lines(string(must.Get(os.ReadFile("testdata/keeper_exceptions.txt"))(t))) {
		entry, _, _ := strings.Cut(line, "#")
		if entry = strings.TrimSpace(entry); entry == "" {
			continue
		}

		pkg, name := filepath.Split(entry)
		file := "testdata/script/" + name + ".txtar"
		if pkg != "cmd/" {
			file = "internal/" + pkg + file
		}

		require.FileExists(t, file, "script for %q in keeper_exceptions.txt", entry)
		require.NotContains(t, files, file, "keeper_exceptions.txt lists %q twice", entry)
		files = append(files, file)
	}
	return files
}

func TestEveryScriptListedAsFailingOnClickHouseKeeperExists(t *testing.T) { keeperExceptions(t) }

// ownServers matches a script that starts the servers that it tests, and would therefore only repeat itself on Keeper.
var ownServers = regexp.MustCompile(`(?m)^\[apache\] skip 'starts its own|^exec zooctl cluster up .*--engine \$ENGINE`)

// TestKeeperScripts runs the test scripts on a real ClickHouse Keeper, except for those in
// testdata/keeper_exceptions.txt. The scripts in testdata/keeper run nowhere else.
func TestKeeperScripts(t *testing.T) {
	testkind.Keeper(t)
	ensemble := scripttest.StartKeeper(t)
	if *keeperScript != "" {
		ensemble.Run(t, "cli", false, []string{*keeperScript})
		return
	}

	ensemble.Run(t, "cli", false, keeperScripts(t))
}

// watchesOrCopies matches a script with a command that uses persistent watches if the servers have them.
var watchesOrCopies = regexp.MustCompile(`(?m)^[^#\n]*\bzooctl (.* )?(watch|wait|mirror|export|import|apply|cp|mv|diff)\b|addWatch`)

// needPersistentWatches lists the scripts that cannot pass on ClickHouse Keeper 26.9.
var needPersistentWatches = []string{
	"changing_tree.txtar", // exports a subtree that is never quiet
}

// TestScriptsOnOldKeeper repeats the scripts that watch or copy with the feature flags of ClickHouse Keeper 26.9.
func TestScriptsOnOldKeeper(t *testing.T) {
	testkind.Keeper(t)
	if !testkind.Nightly() {
		t.Skip("repeats the scripts of TestKeeperScripts: 'make nightly' runs it")
	}

	scripts := slices.DeleteFunc(keeperScripts(t), func(file string) bool {
		return slices.Contains(needPersistentWatches, filepath.Base(file)) || !watchesOrCopies.Match(must.Get(os.ReadFile(file))(t))
	})
	require.NotEmpty(t, scripts, "scripts that watch or copy")
	scripttest.StartOldKeeper(t).Run(t, "cli", false, scripts)
}

// keeperScripts returns the test scripts that must pass on ClickHouse Keeper.
func keeperScripts(t *testing.T) (scripts []string) {
	t.Helper()
	for _, dir := range []string{"testdata/keeper", "testdata/script", "internal/*/testdata/script"} {
		files := must.Get(filepath.Glob(dir + "/*.txtar"))(t)
		require.NotEmpty(t, files, "scripts in %s", dir)
		scripts = append(scripts, files...)
	}

	exceptions := keeperExceptions(t)
	scripts = slices.DeleteFunc(scripts, func(file string) bool {
		return slices.Contains(exceptions, file) || ownServers.Match(must.Get(os.ReadFile(file))(t))
	})

	// A timed script can fail beside the other scripts, so it is left to the nightly run on an idle machine.
	if !testkind.Nightly() {
		scripts = slices.DeleteFunc(scripts, func(file string) bool { return testkind.ScriptMarkers(t, file).Tier == "timed" })
	}
	return scripts
}

// TestKeeperExceptionsStillFail keeps scripts that have begun to pass out of testdata/keeper_exceptions.txt.
func TestKeeperExceptionsStillFail(t *testing.T) {
	testkind.Keeper(t)
	if !testkind.Nightly() {
		t.Skip("checks only the list of exceptions: 'make nightly' runs it")
	}
	t.Parallel()

	for _, file := range keeperExceptions(t) {
		name := strings.TrimSuffix(filepath.Base(file), ".txtar")
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			// Run the script in a child process, so that its expected failure does not fail this test.
			out, _ := exec.Command(must.Get(os.Executable())(t), "-test.run=^TestKeeperScripts$", "-keeper-script="+file).CombinedOutput()
			require.Contains(t, string(out), "FAIL: "+file+":", "if %s passes, remove it from keeper_exceptions.txt", file)
			t.Logf("%s", out)
		})
	}
}
