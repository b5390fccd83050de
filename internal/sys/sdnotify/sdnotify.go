// Package sdnotify reports the state of a service to systemd, for units with Type=notify. It does nothing
// without NOTIFY_SOCKET, and the service continues if a report fails.
package sdnotify

import (
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/sys/procfs"
)

const socketVariable = "NOTIFY_SOCKET"

// writeTimeout keeps an unresponsive service manager from delaying a job.
const writeTimeout = 100 * time.Millisecond

// While a service waits for its first connection, it regularly asks systemd to extend the startup timeout.
const (
	extendInterval   = 5 * time.Second
	timeoutExtension = 30 * time.Second
)

var (
	readyStatus          atomic.Pointer[string] // nil until the service is ready
	extendOnce, pingOnce sync.Once              // each starts its background goroutine at most once
)

// Ready reports that the service has started, and sets the status text that systemctl shows.
func Ready(status string) {
	readyStatus.Store(&status)
	send("READY=1", statusLine(status))
}

// Waiting reports why the service is not connected. Until Ready is called, it also keeps extending the
// startup timeout.
func Waiting(why string) {
	if readyStatus.Load() != nil {
		send(statusLine(why))
		return
	}

	extend := fmt.Sprint("EXTEND_TIMEOUT_USEC=", timeoutExtension.Microseconds())
	if !send(extend, statusLine(why)) {
		return
	}
	extendOnce.Do(func() {
		go func() {
			for time.Sleep(extendInterval); readyStatus.Load() == nil; time.Sleep(extendInterval) {
				send(extend)
			}
		}()
	})
}

// Connected restores the status from Ready after the service has reconnected.
func Connected() {
	if status := readyStatus.Load(); status != nil {
		send(statusLine(*status))
	}
}

// IsMainProcess reports whether this is the main process of a systemd unit, rather than a command in the
// unit's script. systemd 248 and later set SYSTEMD_EXEC_PID. With older versions, it checks that no ancestor
// has the same NOTIFY_SOCKET.
func IsMainProcess() bool {
	socket := os.Getenv(socketVariable)
	if socket == "" {
		return false
	}
	if pid := os.Getenv("SYSTEMD_EXEC_PID"); pid != "" {
		return pid == strconv.Itoa(os.Getpid())
	}

	for _, pid := range procfs.Ancestors() {
		// The service manager's environment may be unreadable.
		if slices.Contains(procfs.Environ(pid), socketVariable+"="+socket) {
			return false
		}
	}
	return true
}

// startWatchdogPings starts sending the keep-alive pings that a unit with WatchdogSec= requires.
func startWatchdogPings() {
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

// send sends a notification, ignoring errors. It reports whether NOTIFY_SOCKET is set.
func send(lines ...string) bool {
	socket := os.Getenv(socketVariable)
	if socket == "" {
		return false
	}
	defer pingOnce.Do(startWatchdogPings)
	if conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: socket, Net: "unixgram"}); err == nil {
		_ = conn.SetDeadline(time.Now().Add(writeTimeout))
		_, _ = conn.Write([]byte(strings.Join(lines, "\n") + "\n"))
		_ = conn.Close() // the datagram needs no flushing
	}
	return true
}
