//go:build unix

package e2e_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// TestGuidesOnAgedEnsemble follows the guides on an ensemble whose counters are in the millions.
func TestGuidesOnAgedEnsemble(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	testkind.Embedded(t, "the fixture is a snapshot of the embedded server")
	t.Parallel()

	old, fresh := startAgedEnsemble(t), clustertest.Start(t, 1)

	guide := string(must.Get(os.ReadFile("../../../docs/guides/backup.md"))(t))
	excerpt := func(pattern string) string {
		match := regexp.MustCompile("(?s)" + pattern).FindStringSubmatch(guide)
		require.NotNil(t, match, "text of the backup guide that matches %s", pattern)
		return strings.ReplaceAll(match[1], "/shop", "$1")
	}
	backUp := excerpt("file: backup.sh -->\n```sh\n(.*?)```")
	migrate := func(command string) string {
		return excerpt("### Move an application.*?`(zooctl " + command + " .*?)`")
	}

	for _, app := range []struct {
		root  string
		steps string // the limit that a failed copy must name, or "" if a copy succeeds
	}{
		{"/kafka", ""}, {"/pool", ""}, {"/wide", ""},
		{"/solr", "4200000"}, {"/ledgers", "4600000"}, {"/storm", "2499990"}, {"/clickhouse", "62520395"}, {"/fleet", "5999997"}, {"/wrapped", "3000000000"},
	} {
		t.Run(app.root[1:], func(t *testing.T) {
			sh := scriptRunner(t, "ZOOCTL_SERVERS="+old, "NEW="+fresh)
			sh(`zooctl context add prod -z $ZOOCTL_SERVERS; zooctl context add new -z $NEW`)

			assert.Empty(t, sh("exec 2>&1\n"+backUp, app.root), "output of backup.sh, which also seeds a cluster")

			const restore = `zooctl --context new import shop-* /restored$1`
			if app.steps == "" {
				for _, step := range []string{restore, migrate("cp"), migrate("--context new plan"), migrate("--context prod rm")} {
					assert.Empty(t, sh(step+" --quiet 2>&1 >/dev/null", app.root), "stderr of %s", step)
				}
				return
			}

			for _, step := range []string{restore, `zooctl mv prod:$1 new:$1`, migrate("cp")} {
				assert.Regexp(t, " "+app.steps+" steps.* 65$", sh("code "+step+" --quiet 2>&1", app.root), "message and exit code of %s", step)
			}
			assert.Equal(t, "0", sh(`code zooctl diff $1 @"$(echo shop-*)"`, app.root), "exit code of comparing the source with its backup")
		})
	}

	sh := scriptRunner(t, "ZOOCTL_SERVERS="+old, "NEW="+fresh)
	for script, want := range map[string]string{
		`zooctl -z $NEW create -s /kafka/isr_change_notification/n-`:                              "n-0000048000$",
		`code zooctl -z $NEW barrier enter /wrapped/barrier 2 -w 0`:                               "^75$",
		`code zooctl barrier enter /wrapped/barrier 2 -w 0; zooctl stat /wrapped/barrier -o json`: `^75 .*"version": ?0,`,
		`code zooctl lock doctor /wrapped/lock`:                                                   "^0$",
		`code zooctl lock doctor /exhausted/lock 2>&1`:                                            " 0 sequence numbers are left.* 1$",
		`code zooctl doctor /exhausted 2>&1`:                                                      "/exhausted/lock .*children were created",
	} {
		assert.Regexp(t, want, sh(script), "output of %s", script)
	}
	assert.NotContains(t, sh(`code zooctl doctor / 2>&1`), "counter-behind", "findings of doctor")

	terminal := cmdtest.StartOnTerminal(t, "-z", old, "cp", "/busy-lock", "/copy")
	terminal.Expect("advancing the counters takes 160000 steps")
	terminal.ExpectCleanExit(0)
}
