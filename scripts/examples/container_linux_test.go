package examples_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/internal/testutil/hinttest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// container returns a command that runs argv as PID 1, without capabilities or HOME, on a read-only root.
// The shell command setup runs first, in the container's mount namespace.
func (ws *workspace) container(setup string, argv ...string) *exec.Cmd {
	ws.t.Helper()
	testkind.Linux(ws.t, "namespaces")
	if out, err := exec.Command("unshare", "-rpf", "--mount-proc", "true").CombinedOutput(); err != nil {
		ws.t.Skipf("cannot create namespaces: %v: %s", err, out)
	}

	script := `mount -t proc none /proc; mount -t tmpfs none /dev/shm; mount -o remount,bind,ro /
		unset HOME XDG_CONFIG_HOME XDG_STATE_HOME XDG_RUNTIME_DIR; export TMPDIR=/etc
		` + setup + `
		exec setpriv --no-new-privs --bounding-set -all "$@"`

	c := exec.CommandContext(ws.t.Context(), "sh", append([]string{"-ec", script, "sh"}, argv...)...)
	c.Dir, c.Env = ws.dir, ws.env
	c.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	return c
}

// containerSpec is a container in kubernetes.yaml.
type containerSpec struct {
	Command         []string
	StartupProbe    struct{ Exec struct{ Command []string } } `yaml:"startupProbe"`
	SecurityContext map[string]any                            `yaml:"securityContext"`
}

// containerOf returns the container of a resource in kubernetes.yaml, such as "CronJob".
func (ws *workspace) containerOf(kind string) containerSpec {
	ws.t.Helper()
	manifest, err := os.Open("kubernetes.yaml")
	require.NoError(ws.t, err)
	defer manifest.Close()

	type object struct {
		Kind string
		Spec struct {
			JobTemplate *object `yaml:"jobTemplate"`
			Template    *object
			Containers  []containerSpec
		}
	}
	o := new(object)
	for decoder := yaml.NewDecoder(manifest); o.Kind != kind; {
		if err := decoder.Decode(o); err != nil {
			ws.t.Fatalf("cannot find a %s in the manifest: %v", kind, err)
		}
	}

	if o.Spec.JobTemplate != nil {
		o = o.Spec.JobTemplate
	}
	return o.Spec.Template.Spec.Containers[0]
}

// pod returns a command that simulates a pod of a resource in kubernetes.yaml locally.
func (ws *workspace) pod(kind, name string) *exec.Cmd {
	ws.t.Helper()
	argv := ws.containerOf(kind).Command
	if i := slices.Index(argv, "$(POD_NAME)"); i >= 0 {
		argv[i] = name
	}
	return ws.container("export POD_NAME="+name, argv...)
}

func TestPodsMeetTheRestrictedSecurityLevel(t *testing.T) {
	ws := &workspace{t: t}
	for _, kind := range []string{"Deployment", "CronJob"} {
		assert.Subset(t, ws.containerOf(kind).SecurityContext, map[string]any{
			"runAsNonRoot":             true,
			"allowPrivilegeEscalation": false,
			"capabilities":             map[string]any{"drop": []any{"ALL"}},
			"seccompProfile":           map[string]any{"type": "RuntimeDefault"},
		}, "security context of the %s", kind)
	}
}

func TestStartupProbeFailsOnlyWithoutZooKeeper(t *testing.T) {
	ws := newWorkspace(t)
	argv := ws.containerOf("Deployment").StartupProbe.Exec.Command
	out, err := ws.container("", argv...).CombinedOutput()
	require.NoError(t, err, "probe with reachable servers: %s", out)
	probe := ws.container("export ZOOCTL_CONNECT_TIMEOUT=100ms", argv...)
	probe.SysProcAttr.Cloneflags |= syscall.CLONE_NEWNET
	out, _ = probe.CombinedOutput()
	assert.Equal(t, 69, probe.ProcessState.ExitCode(), "exit code of the probe without a network: %s", out)
}

func TestLockHoldWarnsOnlyIfTermCannotStopTheScript(t *testing.T) {
	ws := newWorkspace(t)
	const (
		trap = "trap 'exit 143' TERM"
		hold = `lock=$(zooctl lock hold /l --try --pid $$ $1) || exit; eval "$lock"; trap 'zooctl lock release' EXIT`
	)
	ws.script("child", hold)

	for _, shell := range []string{"sh", "bash"} {
		// With --try, each script also checks that the previous one released the lock.
		for _, c := range []struct {
			script, flag string
			warns        bool
			code         int
		}{
			{hold, "--term", true, 0},
			{hold, "", true, 0},
			{hold, "--term=false", false, 0},
			{"child $1; exit", "--term", false, 0},
			{trap + ";" + hold + `; zooctl rm "$ZOOCTL_LOCK_NODE"; while :; do sleep 0.05; done`, "--term", false, 143},
		} {
			command := ws.container("", shell, "-c", c.script, shell, c.flag)
			out, _ := command.CombinedOutput()
			assert.Equal(t, c.code, command.ProcessState.ExitCode(), "exit code of %s -c %q %s: %s", shell, c.script, c.flag, out)
			assert.Equal(t, c.warns, strings.Contains(string(out), trap), "whether %s -c %q %s warns: %s", shell, c.script, c.flag, out)
			if c.warns {
				hinttest.Values(t, "coord.trapTerm", string(out)) // the last script follows this hint
			}
		}
	}
}

func TestLockHoldTermStopsTheScriptThroughTini(t *testing.T) {
	tini := testkind.Program(t, "tini")
	script := `lock=$(zooctl lock hold /l --pid 1 --term) || exit; eval "$lock"; zooctl rm "$ZOOCTL_LOCK_NODE"; exec sleep 180`
	command := newWorkspace(t).container("", tini, "--", "sh", "-c", script)
	out, _ := command.CombinedOutput()
	assert.Equal(t, 143, command.ProcessState.ExitCode(), "exit code of the container: %s", out)
	assert.NotContains(t, string(out), "cannot stop the script", "messages of lock hold")
}

func TestStandbyPodBecomesLeaderWhenLeaderPodGetsSigterm(t *testing.T) {
	ws := newWorkspace(t)
	ws.script("billing", `trap 'echo "$POD_NAME stops"; exit 0' TERM; echo "$POD_NAME leads"; while :; do sleep 0.05; done`)
	log, err := os.Create(filepath.Join(ws.dir, "log"))
	require.NoError(t, err)
	defer log.Close()

	names := []string{"first", "second"}
	var pods []*exec.Cmd
	for i, name := range names {
		pod := ws.pod("Deployment", name)
		pod.Stdout, pod.Stderr = log, os.Stderr
		require.NoError(t, pod.Start())
		pods = append(pods, pod)
		must.Get(ws.run("zooctl", "wait", "/leaders/billing", "--children", fmt.Sprint(">=", i+1), "-w", testwait.Timeout.String()))(t)
	}

	for i, name := range names {
		testwait.Until(t, name+" leads", func() bool { return strings.Contains(ws.read("log"), name+" leads") })
		require.NoError(t, pods[i].Process.Signal(syscall.SIGTERM))
		if err := pods[i].Wait(); err != nil {
			t.Errorf("the %s pod ended with %v, want exit code 0", name, err)
		}
	}

	if got, want := ws.read("log"), "first leads\nfirst stops\nsecond leads\nsecond stops\n"; got != want {
		t.Errorf("log = %q, want %q", got, want)
	}
}

func TestCronJobRunsAgainAfterFailureButNotAfterSuccess(t *testing.T) {
	ws := newWorkspace(t)
	ws.script("report", `echo ran; [ "$POD_NAME" != failing ]`)

	for _, want := range []struct {
		pod, output string
		code        int
	}{{"failing", "ran\n", 1}, {"retry", "ran\n", 0}, {"duplicate", "", 0}} {
		pod := ws.pod("CronJob", want.pod)
		pod.Stderr = t.Output()
		out, _ := pod.Output()
		assert.Equal(t, want.code, pod.ProcessState.ExitCode(), "exit code of the %s pod", want.pod)
		assert.Equal(t, want.output, string(out), "output of the %s pod", want.pod)
	}
}

func TestCommandsInReadOnlyContainerSucceedOrExplainTheFailure(t *testing.T) {
	ws := newWorkspace(t)
	ws.script("prepare", `set -e; unset XDG_CONFIG_HOME XDG_STATE_HOME
		seq 50000 | zooctl create -p /a/x -
		zooctl context add prod -z "$ZOOCTL_SERVERS"; zooctl context use prod
		echo "root:x:0:0::$HOME:/bin/sh" > passwd`)
	must.Get(ws.run("prepare"))(t)

	const (
		noShm    = "mount -o remount,bind,ro /dev/shm"
		smallShm = "mount -t tmpfs -o size=4k none /dev/shm"
		account  = "mount --bind passwd /etc/passwd; unset ZOOCTL_SERVERS"
	)
	for _, c := range []struct {
		setup, line string
		code        int
		output      string
	}{
		{"", "cp -r /a /b", 0, ""},
		{"", "mv /b /c --yes", 0, ""},
		{noShm, "rm -r /c --yes", 0, ""},
		{noShm, "cp -r /a /d", 73, "in /etc: read-only file system; set TMPDIR"},
		{smallShm, "cp -r /a /d", 73, "in /dev/shm: no space left on device; set TMPDIR"},
		{"export VISUAL=true", "edit /a/x", 73, "set TMPDIR"},
		{"", "cluster run -n 1 -- true", 73, "TMPDIR"},
		{account, "--context prod ls /a", 0, "x"},
		{account, "--context other ls /a", 66, "HOME"},
	} {
		command := ws.container(c.setup, strings.Fields("zooctl "+c.line)...)
		out, _ := command.CombinedOutput()
		assert.Equal(t, c.code, command.ProcessState.ExitCode(), "exit code of %q after %q: %s", c.line, c.setup, out)
		assert.Contains(t, string(out), c.output, "output of %q after %q", c.line, c.setup)
	}
}
