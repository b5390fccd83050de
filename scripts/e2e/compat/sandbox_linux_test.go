package compat

import (
	"bytes"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/testutil/testenv"
	"github.com/zooctl/zooctl/scripts/internal/eventually"
)

// Each test case runs in a sandbox with its own network, processes, host name and /tmp. All other files are read-only.
// The tested commands can therefore reach only the servers in the sandbox, and the old and new zooctl executables see
// the same paths and ports.
const (
	inSandbox = "ZOOCTL_TEST_SANDBOX" // environment variable that holds the parent's namespace IDs

	oldProgram = "/tmp/programs/old/zooctl"
	newProgram = "/tmp/programs/new/zooctl"
	sourceDir  = "/tmp/source"
	stateDir   = "/tmp/state" // contains every file that a run modifies
	homeDir    = stateDir + "/home"
	hostName   = "sandbox"
)

// job describes how to run one compatibility test case. It is sent to the sandboxed child process as JSON.
type job struct {
	Input    input
	Old, New string // paths of the two executables
	Source   string // the release's source directory
	Compare  bool   // if false, only run the script with the new executable
	Changes  string // the release's changes.txt
	Seed     uint64
	Rounds   int
	Variants float64 // the fraction of variants to run
}

// run executes the test case j in a copy of the test binary, which it isolates in new Linux namespaces.
func (j job) run(t *testing.T) (log string, passed bool) {
	text, err := json.Marshal(j)
	require.NoError(t, err)
	self, err := os.Executable()
	require.NoError(t, err)

	// Run the test binary under sh, which is PID 1 in the new PID namespace and reaps orphaned processes. The trailing
	// "exit" keeps sh from replacing itself with the test binary.
	c := exec.CommandContext(t.Context(), "sh", "-c", `"$@"; exit`, "sh", self, "-test.run=^TestBehaviour$", "-test.v="+strconv.FormatBool(testing.Verbose()))
	c.Env = []string{inSandbox + "=" + strings.Join(namespaces(t), " "), "PATH=/tmp/bin:" + os.Getenv("PATH"), "GOMAXPROCS=1", testenv.Isolated} // many sandboxes run at once
	c.Stdin = bytes.NewReader(text)
	c.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: unix.CLONE_NEWNS | unix.CLONE_NEWNET | unix.CLONE_NEWPID | unix.CLONE_NEWUTS, Setsid: true, Pdeathsig: unix.SIGKILL,
	}
	if os.Getuid() != 0 {
		c.SysProcAttr.Cloneflags |= unix.CLONE_NEWUSER
		c.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}
		c.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}}
	}

	out, err := c.CombinedOutput()
	if c.ProcessState == nil {
		t.Fatalf("needs root, or the permission to create user namespaces: %v", err)
	}
	// Prefix the child's output, so that 'go test' does not parse it as results of this process.
	return strings.ReplaceAll("\n"+string(out), "\n", "\n| "), err == nil
}

func namespaces(t *testing.T) (ids []string) {
	for _, kind := range []string{"mnt", "net", "pid", "uts"} {
		id, err := os.Readlink("/proc/self/ns/" + kind)
		require.NoError(t, err)
		ids = append(ids, id)
	}
	return ids
}

// setUpSandbox configures the mounts, host name and loopback interface in the namespaces that job.run created.
func setUpSandbox(t *testing.T, j job) {
	if outside := strings.Fields(os.Getenv(inSandbox)); len(without(outside, namespaces(t))) != 4 || os.Getppid() != 1 {
		t.Fatalf("%s is set outside a sandbox", inSandbox)
	}

	require.NoError(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
	require.NoError(t, unix.MountSetattr(unix.AT_FDCWD, "/", unix.AT_RECURSIVE, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY}))
	require.NoError(t, unix.Mount("proc", "/proc", "proc", 0, ""))
	if priority, err := unix.Getpriority(unix.PRIO_PROCESS, 0); err == nil { // with autogroup scheduling, a new session would lose its nice value
		_ = os.WriteFile("/proc/self/autogroup", []byte(strconv.Itoa(20-priority)), 0) // not every kernel has this file
	}

	dirs := map[string]*os.File{} // opened before the new /tmp hides them
	for inside, outside := range map[string]string{
		filepath.Dir(oldProgram): filepath.Dir(j.Old), filepath.Dir(newProgram): filepath.Dir(j.New), sourceDir: j.Source,
	} {
		f, err := os.Open(outside)
		require.NoError(t, err)
		dirs[inside] = f
	}

	require.NoError(t, unix.Mount("tmpfs", "/run", "tmpfs", 0, "")) // hide the sockets of the host's services
	require.NoError(t, unix.Mount("tmpfs", "/tmp", "tmpfs", 0, ""))
	for inside, f := range dirs {
		require.NoError(t, os.MkdirAll(inside, 0o700))
		require.NoError(t, unix.Mount("/proc/self/fd/"+strconv.Itoa(int(f.Fd())), inside, "", unix.MS_BIND, ""))
		require.NoError(t, f.Close())
	}
	require.NoError(t, errors.Join(os.Mkdir("/tmp/bin", 0o700), os.Chdir("/tmp"), unix.Sethostname([]byte(hostName))))
	require.NoError(t, eventually.Install("/tmp/bin"))

	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	require.NoError(t, err)
	loopback, err := unix.NewIfreq("lo")
	require.NoError(t, err)
	loopback.SetUint16(unix.IFF_UP)
	require.NoError(t, errors.Join(unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, loopback), unix.Close(socket)))
}

// useProgram makes the "zooctl" command on the PATH a symlink to the given executable.
func useProgram(t *testing.T, program string) {
	require.NoError(t, errors.Join(os.RemoveAll("/tmp/bin/zooctl"), os.Symlink(program, "/tmp/bin/zooctl")))
	// Randomize the next PID. The test reports output that differs reproducibly between two zooctl builds. With
	// predictable PIDs, a command that prints a PID could be reported by mistake.
	_ = os.WriteFile("/proc/sys/kernel/ns_last_pid", []byte(strconv.Itoa(10000+rand.N(10000))), 0) // not every kernel has this file
}

// startedProcesses returns the PIDs of all processes in the sandbox, except PID 1 and the test process.
func startedProcesses() (pids []int) {
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		if pid, _ := strconv.Atoi(e.Name()); pid > 1 && pid != os.Getpid() {
			pids = append(pids, pid)
		}
	}
	return pids
}

// killStarted kills the processes that the tested commands left in the sandbox, and reports whether there were any.
func killStarted() bool {
	pids := startedProcesses()
	for _, pid := range pids {
		_ = unix.Kill(pid, unix.SIGKILL) // the process may have exited already
	}
	return pids != nil
}

// isBusy reports whether any process started by the test case is running, ready to run or waiting for disk I/O.
func isBusy() bool {
	for _, pid := range startedProcesses() {
		threads, _ := filepath.Glob("/proc/" + strconv.Itoa(pid) + "/task/*") // "*/stat" would list each thread's directory
		for _, dir := range threads {
			if stat, _ := os.ReadFile(dir + "/stat"); bytes.Contains(stat, []byte(") R ")) || bytes.Contains(stat, []byte(") D ")) {
				return true
			}
		}
	}
	return false
}
