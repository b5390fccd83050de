package examples_test

import (
	"os/exec"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testinput"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func TestPrometheusAlertRulesPassTheirPromtoolTests(t *testing.T) {
	promtool := testkind.Program(t, "../../.cache/bin/promtool")
	testinput.Files(t, "alerts.yml", "testdata/alerts_test.yml")

	if out, err := exec.Command(promtool, "test", "rules", "testdata/alerts_test.yml").CombinedOutput(); err != nil {
		t.Errorf("promtool test rules: %v\n%s", err, out)
	}
}
