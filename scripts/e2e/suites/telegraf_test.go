//go:build unix

package suites

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// telegraf is the version of Telegraf that reads the output of 'zooctl health'.
const telegraf = "v1.37.2"

// TestTelegrafParsesHealthOutput feeds the output of 'zooctl health' to Telegraf's Prometheus and Nagios parsers. One
// of the two servers is down.
func TestTelegrafParsesHealthOutput(t *testing.T) {
	testkind.Target(t, "test-client-suites")
	dir := t.TempDir()
	copyFiles(t, "testdata", dir)

	do := func(dir, input string, argv ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
		cmd.Dir, cmd.Stdin = dir, strings.NewReader(input)
		var stderr strings.Builder
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil && argv[0] == "go" {
			t.Fatalf("%v: %v\n%s", argv, err, stderr.String())
		}
		return string(out)
	}

	parsers := "github.com/influxdata/telegraf/plugins/parsers/"
	do(dir, "", "go", "mod", "init", "telegraf")
	do(dir, "", "go", "get", parsers+"nagios@"+telegraf, parsers+"prometheus@"+telegraf)
	do(dir, "", "go", "build", "-mod=mod", "-o", "read", ".")
	zooctl := filepath.Join(dir, "zooctl")
	do(repository(t), "", "go", "build", "-o", zooctl, "./cmd/zooctl")

	server := clustertest.Start(t, 1)
	for format, wants := range map[string][]string{
		"prometheus": {
			"prometheus map[] map[zooctl_health:1]\n", "prometheus map[server:" + server + "] map[zooctl_up:1]\n",
			"prometheus map[server:127.0.0.1:1] map[zooctl_up:0]\n",
		},
		"nagios": {
			"nagios map[perfdata:" + server + "_znodes] map[value:", "nagios map[perfdata:" + server + "_latency unit:ms] map[value:",
			"nagios_state map[] map[service_output:ZOOKEEPER WARNING - 1 of 2 servers serve; 127.0.0.1:1: connection refused]\n",
		},
	} {
		report := do(dir, "", zooctl, "-z", server+",127.0.0.1:1", "health", "-o", format)
		read := do(dir, report, "./read", format)
		for _, want := range wants {
			assert.Contains(t, read, want, "metrics that Telegraf parsed from:\n%s", report)
		}
	}
}
