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

	"golang.org/x/sys/unix"
)

// A job runs in a sandbox: namespaces with a network, processes, a host name and a /tmp of their own, where all other
// files are read-only. So an input reaches only the job's servers, whatever address it names, and both programs see
// the same paths and ports.
const (
	inSandbox = "ZOOCTL_TEST_SANDBOX" // names the namespaces outside

	oldProgram = "/tmp/programs/old/zooctl"
	newProgram = "/tmp/programs/new/zooctl"
	sourceDir  = "/tmp/source"
	stateDir   = "/tmp/state" // all that a run changes
	homeDir    = stateDir + "/home"
	hostName   = "sandbox"
)

// job is the test of one input.
type job struct {
	Input    input
	Old, New string // programs
	Source   string // of the release
	Compare  bool   // otherwise only the checks of the script count
	Changes  string // the release's changes.txt
	Seed     uint64
	Rounds   int
	Variants float64 // the share that runs
}

// run has this test program run the job in a new sandbox.
func (j job) run(t *testing.T) (log string, passed bool) {
	text, err := json.Marshal(j)
	must(t, err)
	self, err := os.Executable()
	must(t, err)
	// The shell stays as the first process, which collects orphans.
	c := exec.CommandContext(t.Context(), "sh", "-c", `"$@"; exit`, "sh", self, "-test.run=^TestBehaviour$", "-test.v="+strconv.FormatBool(testing.Verbose()))
	c.Env = []string{inSandbox + "=" + strings.Join(namespaces(t), " "), "PATH=/tmp/bin:" + os.Getenv("PATH"), "GOMAXPROCS=1"} // many sandboxes run at once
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
	// Indented, the lines of that program do not pass for results of this one.
	return strings.ReplaceAll("\n"+string(out), "\n", "\n| "), err == nil
}

func namespaces(t *testing.T) (ids []string) {
	for _, kind := range []string{"mnt", "net", "pid", "uts"} {
		id, err := os.Readlink("/proc/self/ns/" + kind)
		must(t, err)
		ids = append(ids, id)
	}
	return ids
}

// furnishSandbox sets up the namespaces that run has made.
func furnishSandbox(t *testing.T, j job) {
	if outside := strings.Fields(os.Getenv(inSandbox)); len(without(outside, namespaces(t))) != 4 || os.Getppid() != 1 {
		t.Fatalf("%s is set outside a sandbox", inSandbox)
	}
	must(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
	must(t, unix.MountSetattr(unix.AT_FDCWD, "/", unix.AT_RECURSIVE, &unix.MountAttr{Attr_set: unix.MOUNT_ATTR_RDONLY}))
	must(t, unix.Mount("proc", "/proc", "proc", 0, ""))
	if priority, err := unix.Getpriority(unix.PRIO_PROCESS, 0); err == nil { // otherwise a new session escapes from nice
		_ = os.WriteFile("/proc/self/autogroup", []byte(strconv.Itoa(20-priority)), 0) // not every kernel has it
	}
	folders := map[string]*os.File{} // opened before the new /tmp hides them
	for inside, outside := range map[string]string{
		filepath.Dir(oldProgram): filepath.Dir(j.Old), filepath.Dir(newProgram): filepath.Dir(j.New), sourceDir: j.Source,
	} {
		f, err := os.Open(outside)
		must(t, err)
		folders[inside] = f
	}
	must(t, unix.Mount("tmpfs", "/run", "tmpfs", 0, "")) // it has the sockets of the machine's services
	must(t, unix.Mount("tmpfs", "/tmp", "tmpfs", 0, ""))
	for inside, f := range folders {
		must(t, os.MkdirAll(inside, 0o700))
		must(t, unix.Mount("/proc/self/fd/"+strconv.Itoa(int(f.Fd())), inside, "", unix.MS_BIND, ""))
		must(t, f.Close())
	}
	must(t, errors.Join(os.Mkdir("/tmp/bin", 0o700), os.Chdir("/tmp"), unix.Sethostname([]byte(hostName))))

	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	must(t, err)
	loopback, err := unix.NewIfreq("lo")
	must(t, err)
	loopback.SetUint16(unix.IFF_UP)
	must(t, errors.Join(unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, loopback), unix.Close(socket)))
}

// useProgram makes a program the zooctl of $PATH.
func useProgram(t *testing.T, program string) {
	must(t, errors.Join(os.RemoveAll("/tmp/bin/zooctl"), os.Symlink(program, "/tmp/bin/zooctl")))
	// Pids that are the same in each run of a program would pass for its behaviour.
	_ = os.WriteFile("/proc/sys/kernel/ns_last_pid", []byte(strconv.Itoa(10000+rand.N(10000))), 0) // not every kernel has it
}

// startedProcesses returns the processes that inputs have started. The sandbox's /proc shows no others.
func startedProcesses() (pids []int) {
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		if pid, _ := strconv.Atoi(e.Name()); pid > 1 && pid != os.Getpid() {
			pids = append(pids, pid)
		}
	}
	return pids
}

// killStarted kills these processes, and reports whether there were any.
func killStarted() bool {
	pids := startedProcesses()
	for _, pid := range pids {
		_ = unix.Kill(pid, unix.SIGKILL) // it may have ended
	}
	return pids != nil
}

// isBusy reports whether one of these processes runs, or waits for a processor.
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

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
