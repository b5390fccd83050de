//go:build unix

package examples_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

var (
	crontabLine  = regexp.MustCompile(`(?m)^[# ]*(?:[\d*/,-]+ ){3}\* [\d*,-]+ +(.+)$`)
	backupScript = regexp.MustCompile("(?s)<!-- file: backup.sh -->\n```sh\n(.*?)```")
)

// Cron mails all output. Each line runs on two machines at once, so one machine runs the job and one skips it.
func TestCronLinesPrintNothingOnAHealthyEnsemble(t *testing.T) {
	testkind.Slow(t)
	var pages []byte
	for _, file := range append(must.Get(filepath.Glob("../../docs/guides/*.md"))(t), "nightly.sh") {
		pages = append(pages, must.Get(os.ReadFile(file))(t)...)
	}
	lines, backup := crontabLine.FindAllSubmatch(pages, -1), backupScript.FindSubmatch(pages)
	require.GreaterOrEqual(t, len(lines), 4, "number of crontab lines in the guides and nightly.sh")
	require.NotNil(t, backup, "backup.sh in the guides")

	ws := newWorkspace(t)
	require.NoError(t, os.WriteFile(filepath.Join(ws.dir, "backup.sh"), backup[1], 0o700))
	require.NoError(t, os.Symlink(must.Get(filepath.Abs("nightly.sh"))(t), filepath.Join(ws.dir, "nightly.sh")))
	ws.script("report.sh", "echo run >> reports")
	ws.script("setup", `set -e; umask 077; echo team:password > team.secret
		zooctl context add jobs -z "$ZOOCTL_SERVERS" --auth digest:@team.secret --default-acl parent
		zooctl queue push /shop/orders first
		zooctl --context jobs create /shop/restricted value --acl auth::cdrwa`)
	must.Get(ws.run("setup"))(t)
	ws.script("cron", `unset ZOOCTL_SERVERS; ZOOCTL_CONTEXT=jobs exec sh -c "$1"`)
	localPaths := strings.NewReplacer("/opt/", "./", "cd /backups", "cd .")
	for _, line := range lines {
		var machines sync.WaitGroup
		for range 2 {
			machines.Go(func() {
				out, err := ws.command("cron", localPaths.Replace(string(line[1]))).CombinedOutput()
				assert.NoError(t, err, "running %q", line[1])
				assert.Empty(t, string(out), "stdout and stderr of %q", line[1])
			})
		}
		machines.Wait()
	}
	assert.Equal(t, "run\nrun\n", ws.read("reports"), "reports of the cron guide and nightly.sh")
	assert.Len(t, must.Get(filepath.Glob(ws.dir+"/shop-*"))(t), 1, "backup files")
}
