//go:build unix

package transcript

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/localcluster"
)

// Main implements TestMain for a package that uses a Sandbox. The test binary doubles as zooctl inside the
// sandbox.
func Main(m *testing.M) int {
	if code, ok := localcluster.Child(); ok {
		return code
	}
	if os.Getenv(runAsZooctlEnvVar) != "" {
		return cmd.Main(os.Args[1:])
	}
	return m.Run()
}

const runAsZooctlEnvVar = "TRANSCRIPT_IS_ZOOCTL"

// shownHome is the home directory that the manual shows. It replaces the sandbox's real home directory before
// output is compared.
const shownHome = "/home/ann"

// Sandbox is a temporary home directory with a one-server local cluster, dev, as zooctl's default ensemble.
// Its processes and files are removed when the test finishes.
type Sandbox struct {
	Home     string        // also the working directory; Home/bin is first on the PATH
	Patience time.Duration // timeout for each command

	t         *testing.T
	bash      string
	env       []string
	terminals map[string]*terminal
}

// NewSandbox starts a sandbox.
func NewSandbox(t *testing.T) *Sandbox {
	t.Helper()
	s := &Sandbox{t: t, bash: testkind.Program(t, "bash"), Patience: time.Minute, terminals: map[string]*terminal{}}
	home, err := os.MkdirTemp("", "ann") // the path of t.TempDir is too long for the cluster's Unix socket
	if err == nil {
		home, err = filepath.EvalSymlinks(home) // programs print the resolved path
	}
	if err != nil {
		t.Fatal(err)
	}
	s.Home = home
	t.Cleanup(s.remove)

	self, errSelf := os.Executable()
	repository, errTop := repositoryRoot()
	bin := filepath.Join(home, "bin")
	if err := errors.Join(errSelf, errTop, os.Mkdir(bin, 0o700), os.Symlink(self, filepath.Join(bin, "zooctl"))); err != nil {
		t.Fatal(err)
	}
	s.env = []string{
		runAsZooctlEnvVar + "=yes", "HOME=" + home, "TMPDIR=" + home, "PATH=" + bin + ":" + os.Getenv("PATH"), "REPOSITORY=" + repository,
		"TERM=dumb", "TZ=UTC", "LC_ALL=C.UTF-8", "GORACE=atexit_sleep_ms=0",
	}

	testport.HoldDefaultPort(t) // keep the page's clusters off the default port
	port, err := testport.Reserve()
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Run(fmt.Sprintf("zooctl cluster up dev -n 1 --ports %d", port)); err != nil {
		t.Fatal(err)
	}
	return s
}

func repositoryRoot() (string, error) {
	dir, err := os.Getwd()
	for ; err == nil && dir != "/"; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
	}
	return "", errors.Join(err, errors.New("no go.mod found in the working directory or its parents"))
}

// Command returns a command that runs bash with args, in the sandbox's directory and environment.
func (s *Sandbox) Command(args ...string) *exec.Cmd {
	c := exec.Command(s.bash, args...)
	c.Dir, c.Env = s.Home, append([]string(nil), s.env...)
	return c
}

// Run runs a script with 'bash -e' and no terminal. Any error includes the script's output. Background
// processes keep running until the sandbox is removed.
func (s *Sandbox) Run(script string) error {
	log, err := os.CreateTemp(s.Home, ".output") // with a pipe, Wait would block until background processes exit
	if err != nil {
		return err
	}
	defer log.Close()

	c := s.Command("-e", "-c", script)
	c.Stdout, c.Stderr = log, log
	if err := c.Start(); err != nil {
		return err
	}

	limit := time.AfterFunc(s.Patience, func() { _ = c.Process.Kill() }) // Wait then returns an error
	defer limit.Stop()
	if err := c.Wait(); err != nil {
		output, errRead := os.ReadFile(log.Name())
		return errors.Join(fmt.Errorf("%s: %w\n%s", strings.TrimSpace(script), err, output), errRead)
	}
	return nil
}

// killProcesses kills the processes that were started in the sandbox.
func (s *Sandbox) killProcesses() {
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
		left := testproc.WithEnvironment("HOME=" + s.Home + "\x00")
		if len(left) == 0 {
			return
		}
		for _, p := range left {
			_ = syscall.Kill(p.PID, syscall.SIGKILL) // it may already have exited
		}
	}
	s.t.Error("processes of the sandbox survive SIGKILL")
}

func (s *Sandbox) remove() {
	s.killProcesses()
	if err := s.Run("zooctl cluster down --all"); err != nil { // killProcesses misses the clusters' supervisor processes, which have a different environment
		s.t.Error(err)
	}
	if err := os.RemoveAll(s.Home); err != nil {
		s.t.Error(err)
	}
}
