//go:build linux || darwin

package safeguards_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestRiskyCommandsAskOnceAndWriteOnlyAfterYes(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for _, line := range []string{
		"rm -r /app", "rm /app/b/*", "find /app --name a --delete", "apply ~/b.yaml /new", "acl set /app/a world:anyone:r",
		"mv protected:/app one:/new", "mv one:/app protected:/new", "mv protected:/app two:/new", "mv two:/far protected:/new",
		"mv protected:/app @~/out.yaml", "cp two:/far protected:/new",
	} {
		o := mutationFixture(t, servers)
		before := o.snapshot()

		for _, answer := range []string{" ", "no"} {
			o.expectExit(64, line, &dialog{answer: answer, atPrompt: true})
		}
		o.requireTree(before, "declining "+line)

		d := &dialog{answer: "yes", atPrompt: true}
		o.expectExit(0, line+" -o json", d)
		assert.Equal(t, 1, d.questions, "number of confirmation prompts for %q", line)
		assert.True(t, json.Valid(d.stdout.Bytes()), "stdout of %q is %q, want only the JSON result", line, &d.stdout)
	}
}

func TestOrdinaryWritesDoNotAsk(t *testing.T) {
	t.Parallel()
	o := mutationFixture(t, clustertest.Start(t, 1))
	for _, line := range []string{"set /app/a 2", "rm /app/a", "undo", "cp protected:/app /copy", "mv /copy /moved", "import ~/b.yaml /new"} {
		o.expectExit(0, line, &dialog{answer: "no", atPrompt: true})
	}
}

func TestUndoOfMoveNeedsConfirmationIfEitherContextIsProtected(t *testing.T) {
	t.Parallel()
	o := mutationFixture(t, clustertest.Start(t, 1))
	before := o.snapshot()
	for _, line := range []string{"mv protected:/app two:/new", "mv two:/far protected:/new"} {
		o.mustRun(line + " --yes")
		o.expectExit(77, "undo --context two", &dialog{})
		o.expectExit(64, "undo --context two", &dialog{answer: "n"})
		o.mustRun("undo --context two --yes")
		o.requireTree(before, "the undo of "+line)
	}
}

func TestRepeatedEnsembleOrReadOnlyFlagPreventsWrite(t *testing.T) {
	t.Parallel()
	o := mutationFixture(t, clustertest.Start(t, 1))
	server := o.other.Server()
	for _, flags := range []string{
		"--read-only --read-only=false", "--context read-only --context one", "--cluster a --cluster b", "-z " + server + "/a -z " + server + "/b",
	} {
		assert.Contains(t, o.outputOf(64, "rm /app/a "+flags), "given twice with different values", "output of rm with %s", flags)
	}
}

func TestDeletingEverythingRequiresNoPreserveRoot(t *testing.T) {
	t.Parallel()
	o := mutationFixture(t, clustertest.Start(t, 1))
	before := o.snapshot()
	for _, line := range []string{"rm -r /", "rm -r /*", "rm /**", "find / --delete", "find / --name * --delete", "apply ~/b.yaml / --prune"} {
		assert.Contains(t, o.outputOf(64, line+" --yes"), "--no-preserve-root", "output of %q", line)
		o.requireTree(before, line)
	}
}
