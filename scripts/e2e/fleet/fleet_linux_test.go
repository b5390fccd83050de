package fleet

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/testutil/testenv"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// isolatedVariable is the environment variable that tells the test binary that it has been re-executed in its own Linux
// namespaces.
const isolatedVariable = "ZOOCTL_TEST_ISOLATED"

// TestMain runs the zooctl CLI instead of the tests if the test binary is invoked as "zooctl".
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "zooctl" {
		os.Exit(cmd.Main(os.Args[1:]))
	}
	os.Exit(clustertest.Main(m))
}

func TestClientsRecoverFromServerNetworkAndDNSFaults(t *testing.T) {
	testkind.Target(t, "fleet")
	for _, fault := range faults {
		switch {
		case os.Getenv(isolatedVariable) != "":
			t.Run(fault.name, fault.run)
		case !fault.nightly || testkind.Nightly():
			t.Run(fault.name, fault.runIsolated)
		}
	}
}

// runIsolated re-executes the current test in a child process with new network, mount and PID namespaces. When the
// child exits, the kernel removes all processes and simulated hosts that the child created.
func (fault fault) runIsolated(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	self, err := os.Executable()
	if err == nil {
		err = os.Symlink(cmp.Or(os.Getenv("ZOOCTL_TEST_PROGRAM"), self), filepath.Join(home, "zooctl"))
	}
	if err != nil {
		t.Fatalf("install zooctl: %v", err)
	}

	c := exec.Command("unshare", "--net", "--pid", "--mount-proc", "--kill-child",
		"bash", "-ec", `PATH=$HOME:$PWD/testdata:$PATH:/usr/sbin "$@"; exit`, "init", self, "-test.v", "-test.timeout=10m", "-test.run=^"+strings.ReplaceAll(t.Name(), "/", "$/^")+"$")
	c.Env = []string{
		"PATH=" + os.Getenv("PATH"), "HOME=" + home, "TMPDIR=" + home, "ZOOCTL_TEST_FLEET=required", isolatedVariable + "=1", testenv.Isolated,
		"ZOOCTL_SERVERS=" + cmp.Or(fault.servers, namedServers),
	}
	testproc.KillOnTestExit(c)

	out, err := c.CombinedOutput()
	logs, _ := try("sort " + home + "/logs/web*")
	t.Logf("%s", out)
	if err != nil {
		t.Errorf("the isolated test: %v, want success; the clients logged:\n%s", err, logs)
	}

	if dir := os.Getenv("ZOOCTL_TEST_LOGS"); dir != "" {
		if err := os.WriteFile(filepath.Join(dir, fault.name+".log"), []byte(logs), 0o600); err != nil {
			t.Errorf("save the logs: %v", err)
		}
	}
}

func (fault fault) run(t *testing.T) {
	f := newFleet(t)
	f.startServers(serverHosts...)
	if fault.prepare != nil {
		fault.prepare(f)
	}
	f.startWorkload()
	holders := []job{f.awaitJob("shard", "web2", false)}
	for _, resource := range append(slices.Clone(contested), "shard") {
		holders = append(holders, f.awaitJob(resource, "web1", false))
	}

	if fault.effect == losesData {
		fault.inject(f)
	} else {
		stop := f.produce()
		fault.inject(f)
		for _, item := range stop() {
			f.awaitScript("grep '^" + item + " ' done.log")
		}
	}

	states := strings.Fields(f.sh("cat web1.kazoo.out"))
	t.Logf("kazoo: %v", states)
	for _, j := range holders {
		if _, err := try(fmt.Sprint("kill -0 ", j.pid)); err != nil && fault.effect == harmless {
			t.Errorf("the job for %s on %s was stopped, want it to survive", j.resource, j.host)
		}
	}
	f.checkServicesWork("after")
	f.checkWaiters(fault.effect == losesData)
	f.checkExclusion(fault.effect == losesData)
}
