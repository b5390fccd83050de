package stalls

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
)

// A host runs one zooctl process.
type host struct {
	*cell
	name, dir      string
	uid            uint32
	proxy          *faultproxy.Proxy
	refusesLogins  atomic.Bool
	reads          atomic.Int32 // excludes polls and heartbeats
	stdout, stderr *fifo
	process        *exec.Cmd
	exited         atomic.Bool
}

var hostCount atomic.Uint32

func (c *cell) newHost(name string) *host {
	h := &host{cell: c, name: name, uid: 1<<24 + uint32(os.Getpid()%4096)<<12 + hostCount.Add(1)}
	h.dir = must.Get(os.MkdirTemp(filepath.Dir(c.program), name))(c.t)
	require.NoError(c.t, os.Chown(h.dir, int(h.uid), int(h.uid)), "chown")
	require.NoError(c.t, os.Link(c.program, h.file("zooctl")), "install zooctl")

	script := "#!/bin/sh -e\n[ \"$ZOOCTL_ITEM\" != bad ] || exit 65\n"
	if c.role.prints {
		script += "echo; echo >&2\n"
	}
	script += "echo >file; echo >$TMPDIR/file\necho ${ZOOCTL_KEY:-${ZOOCTL_ITEM:--}} $$ >>$HOME/log\n"
	if c.role.isService {
		script += "exec sleep 600\n"
	}
	h.sh(`umask 077; mkdir cwd tmp; mkfifo out err; echo "$1:pw" >secret; printf %s "$2" >job; chmod +x job`, name, script)

	h.stdout, h.stderr = h.newFIFO("out"), h.newFIFO("err")
	h.proxy = faultproxy.New(c.t, c.server, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if r.Op == wire.OpGetData || r.Op == wire.OpGetChildren2 {
			h.reads.Add(1)
		}
		return faultproxy.Fate{Cut: r.Op == wire.OpSASL && h.refusesLogins.Load()}
	}})
	return h
}

func (h *host) file(name string) string { return filepath.Join(h.dir, name) }

func (h *host) command(script string, args ...string) *exec.Cmd {
	c := exec.Command("sh", append([]string{"-ec", script, "sh"}, args...)...)
	c.Dir = h.dir
	c.Env = []string{"PATH=" + h.dir + ":/usr/bin:/bin", "HOME=" + h.dir, "TMPDIR=" + h.file("tmp")}
	c.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Credential: &syscall.Credential{Uid: h.uid, Gid: h.uid}}
	return c
}

func (h *host) sh(script string, args ...string) {
	out, err := h.command(script, args...).CombinedOutput()
	require.NoError(h.t, err, "%s on %s: %s", script, h.name, out)
}

// start runs the role's command, and waits until it has joined the recipe.
func (h *host) start() {
	before := len(h.owners(h.path))
	h.launch()
	testwait.Until(h.t, h.name+" has joined", func() bool { return len(h.owners(h.path)) > before || len(h.jobs()) > 0 })
}

func (h *host) launch() {
	zooctl := fmt.Sprintf("zooctl -z %s --session-timeout %v --auth digest:@../secret", h.proxy.Addr, sessionTimeout)
	if h.fault.name == "login" {
		zooctl += " --auth sasl:@../secret"
	} else if h.fault.name == "maxbuffer" && h == h.sick {
		zooctl += " --maxbuffer 64k"
	}

	h.exited.Store(false)
	h.process = h.command("exec >out 2>err; cd cwd; " + h.role.script)
	h.process.Env = append(h.process.Env, "Z="+zooctl, "P="+h.path, "NAME="+h.name, "JOB="+h.file("job"))
	h.process.SysProcAttr.Pdeathsig = syscall.SIGKILL
	require.NoError(h.t, h.process.Start(), "start zooctl")

	var wait sync.WaitGroup
	wait.Go(func() {
		h.process.Wait()
		h.exited.Store(true)
	})

	h.t.Cleanup(func() {
		for _, pid := range h.processTree() {
			syscall.Kill(pid, syscall.SIGKILL)
		}
		h.killJobs()
		if wait.Wait(); h.t.Failed() {
			h.t.Logf("%s (%v) said:\n%.2000s", h.name, h.process.ProcessState, h.stderr.text())
		}
	})
}

// ranOutOfThreads reports whether the Go runtime has aborted zooctl, which it does if it happens to need
// another thread at the process limit.
func (h *host) ranOutOfThreads() bool {
	return strings.Contains(h.stderr.text(), "failed to create new OS thread")
}

// processTree returns zooctl and its descendants.
func (h *host) processTree() []int {
	if h.exited.Load() {
		return nil
	}

	pids := []int{h.process.Process.Pid}
	for i := 0; i < len(pids); i++ {
		lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pids[i]))
		for _, list := range lists {
			text, _ := os.ReadFile(list)
			for word := range strings.FieldsSeq(string(text)) {
				pids = append(pids, must.Get(strconv.Atoi(word))(h.t))
			}
		}
	}
	return pids
}

// A job is one start of the host's command.
type job struct {
	input string // the key or item
	pid   int
}

func (h *host) jobs() (all []job) {
	log, _ := os.ReadFile(h.file("log"))
	for line := range strings.Lines(string(log)) {
		var j job
		if _, err := fmt.Sscan(line, &j.input, &j.pid); err == nil {
			all = append(all, j)
		}
	}
	return all
}

func (h *host) runningJobs() []job {
	return slices.DeleteFunc(h.jobs(), func(j job) bool {
		var stat syscall.Stat_t
		return syscall.Stat(fmt.Sprint("/proc/", j.pid), &stat) != nil || stat.Uid != h.uid || !testproc.IsAlive(j.pid)
	})
}

func (h *host) killJobs() {
	for _, j := range h.runningJobs() {
		syscall.Kill(j.pid, syscall.SIGKILL)
	}
}

// A fifo is an output stream whose reader can pause, or leave and return.
type fifo struct {
	path   string
	file   *os.File
	reader sync.WaitGroup
	mu     sync.Mutex
	data   []byte
}

func (h *host) newFIFO(name string) *fifo {
	f := &fifo{path: h.file(name)}
	f.open(h)
	h.t.Cleanup(f.close)
	return f
}

func (f *fifo) open(h *host) {
	f.file = must.Get(os.OpenFile(f.path, os.O_RDWR, 0))(h.t)
	f.resume()
}

func (f *fifo) close() {
	f.file.Close()
	f.reader.Wait()
}

func (f *fifo) resume() {
	f.file.SetDeadline(time.Time{})
	f.reader.Go(func() { f.file.WriteTo(f) })
}

// block stops reading, and fills the pipe.
func (f *fifo) block() {
	f.file.SetReadDeadline(time.Now())
	f.reader.Wait()
	raw, _ := f.file.SyscallConn()
	raw.Control(func(fd uintptr) {
		for err := error(nil); err == nil; {
			_, err = syscall.Write(int(fd), slices.Repeat([]byte{'\n'}, 4096))
		}
	})
}

func (f *fifo) Write(b []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.data = append(f.data, b...)
	return len(b), nil
}

// text returns the lines that are not empty.
func (f *fifo) text() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return strings.Join(strings.FieldsFunc(string(f.data), func(r rune) bool { return r == '\n' }), "\n")
}
