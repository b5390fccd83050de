// Package sdnotify reports the state of a service to systemd, for units with Type=notify. It does nothing
// without NOTIFY_SOCKET, and the service continues if a report fails.
package sdnotify

import (
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const socketVariable = "NOTIFY_SOCKET"

// writeLimit keeps a service manager that does not read from delaying a job.
const writeLimit = 100 * time.Millisecond

// A service that waits for its first server asks for extension more time, every extendEvery.
const (
	extendEvery = 5 * time.Second
	extension   = 30 * time.Second
)

var (
	readyStatus               atomic.Pointer[string] // nil until the service is ready
	extensions, watchdogPings sync.Once              // start goroutines that last as long as the program
)

// Ready reports that the service has started, and what it does now.
func Ready(status string) {
	readyStatus.Store(&status)
	send("READY=1", statusLine(status))
}

// Waiting reports why the service has no server. Before it is ready, systemd is asked not to give up on it.
func Waiting(why string) {
	if readyStatus.Load() != nil {
		send(statusLine(why))
		return
	}
	extend := fmt.Sprint("EXTEND_TIMEOUT_USEC=", extension.Microseconds())
	if !send(extend, statusLine(why)) {
		return
	}
	extensions.Do(func() {
		go func() {
			for time.Sleep(extendEvery); readyStatus.Load() == nil; time.Sleep(extendEvery) {
				send(extend)
			}
		}()
	})
}

// Connected reports that the service has a server again.
func Connected() {
	if status := readyStatus.Load(); status != nil {
		send(statusLine(*status))
	}
}

// IsMainProcess reports whether this process is a unit's own, and not a step of its script. Since version 248
// systemd says so. Otherwise an ancestor with the same socket shows that it is only inherited.
func IsMainProcess() bool {
	socket := os.Getenv(socketVariable)
	if socket == "" {
		return false
	}
	if pid := os.Getenv("SYSTEMD_EXEC_PID"); pid != "" {
		return pid == strconv.Itoa(os.Getpid())
	}
	for pid := strconv.Itoa(os.Getppid()); pid != "" && pid != "0"; pid = parentOf(pid) {
		environ, _ := os.ReadFile("/proc/" + pid + "/environ") // that of the manager may be closed
		if strings.Contains("\x00"+string(environ), "\x00"+socketVariable+"="+socket+"\x00") {
			return false
		}
	}
	return true
}

func parentOf(pid string) string {
	status, _ := os.ReadFile("/proc/" + pid + "/status") // without it there is no parent
	_, rest, _ := strings.Cut(string(status), "\nPPid:\t")
	parent, _, _ := strings.Cut(rest, "\n")
	return parent
}

// serveWatchdog sends the signs of life that a unit with WatchdogSec= needs, from the first report on.
func serveWatchdog() {
	microseconds, err := strconv.ParseInt(os.Getenv("WATCHDOG_USEC"), 10, 64)
	period := time.Duration(microseconds) * time.Microsecond / 3
	if pid := os.Getenv("WATCHDOG_PID"); err != nil || period <= 0 || (pid != "" && pid != strconv.Itoa(os.Getpid())) {
		return
	}
	go func() {
		for ; ; time.Sleep(period) {
			send("WATCHDOG=1")
		}
	}()
}

func statusLine(status string) string { return "STATUS=" + strings.ReplaceAll(status, "\n", " ") }

// send reports whether there is a service manager to send to.
func send(lines ...string) bool {
	socket := os.Getenv(socketVariable)
	if socket == "" {
		return false
	}
	defer watchdogPings.Do(serveWatchdog)
	if conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: socket, Net: "unixgram"}); err == nil {
		_ = conn.SetDeadline(time.Now().Add(writeLimit))
		_, _ = conn.Write([]byte(strings.Join(lines, "\n") + "\n"))
		_ = conn.Close() // the datagram is sent
	}
	return true
}
