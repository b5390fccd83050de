//go:build unix

package examples_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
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
	ws.script("sync.sh", "true")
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

// With a period of a whole day, a catch-up in the morning would cancel the next night's run.
func TestNightlyScriptUsesThePeriodOfTheCronGuide(t *testing.T) {
	period := regexp.MustCompile(`--once-per \w+`)
	want := period.FindString(string(must.Get(os.ReadFile("../../docs/guides/cron.md"))(t)))
	require.NotEmpty(t, want, "period in the first example of the cron guide")

	got := period.FindString(string(must.Get(os.ReadFile("nightly.sh"))(t)))
	assert.Equal(t, want, got, "period in nightly.sh")
}

// The real ensemble needs the exported TLS settings, and the temporary ensembles of the check must ignore them.
func TestRestoreCheckWorksWithExportedTLSAndSASLSettings(t *testing.T) {
	testkind.Slow(t)
	testkind.Embedded(t, "only the embedded servers generate certificates")
	backup := backupScript.FindSubmatch(must.Get(os.ReadFile("../../docs/guides/backup.md"))(t))
	require.NotNil(t, backup, "backup.sh in the backup guide")

	ws := newWorkspace(t)
	require.NoError(t, os.WriteFile(filepath.Join(ws.dir, "backup.sh"), backup[1], 0o700))
	ws.script("production", `set -e
		echo team:password > login
		cat > jaas.conf <<-EOF
			Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_team="password"; };
		EOF
		certs=$(dirname "$ZOOCTL_TLS_CA")
		cat > zoo.cfg <<-EOF
			dataDir=data
			secureClientPort=$1
			secureClientPortAddress=127.0.0.1
			admin.enableServer=false
			ssl.keyStore.location=$certs/server.pem
			ssl.trustStore.location=$certs/ca.pem
			authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
		EOF
		JVMFLAGS=-Djava.security.auth.login.config=jaas.conf zooctl server --config zoo.cfg >server.log 2>&1 &
		trap 'kill $!; wait' EXIT

		export ZOOCTL_SERVERS=127.0.0.1:$1 ZOOCTL_AUTH=sasl:@login ZOOCTL_CONNECT_TIMEOUT=1m
		# The first command waits for the server to start, and may say so.
		zooctl create -p /shop/secret value --acl sasl:team:cdrwa >create.log 2>&1 || { cat create.log server.log; exit 1; }
		./backup.sh
		zooctl lock run /locks/backup --quiet -- ./backup.sh`)
	ws.script("certificates", `exec zooctl cluster run --tls -- ./production "$1"`)

	port := must.Get(testport.Reserve())(t)
	out, err := ws.command("certificates", strconv.Itoa(port)).CombinedOutput()
	require.NoError(t, err, "running backup.sh: %s", out)
	assert.Empty(t, string(out), "stdout and stderr of backup.sh")
	assert.NotEmpty(t, must.Get(filepath.Glob(ws.dir+"/shop-*"))(t), "backup files")
}
