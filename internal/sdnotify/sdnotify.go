// Package sdnotify reports the state of a service to systemd, for units with Type=notify.
package sdnotify

import (
	"net"
	"os"
	"strings"
	"time"
)

// limit keeps a service manager that does not read from delaying a job.
const limit = 100 * time.Millisecond

// Ready reports that the service has started, and what it does now. It does nothing without NOTIFY_SOCKET.
// The service continues if the report fails.
func Ready(status string) {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return
	}
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: socket, Net: "unixgram"})
	if err != nil {
		return
	}
	defer func() { _ = conn.Close() }() // the datagram is sent
	_ = conn.SetDeadline(time.Now().Add(limit))
	_, _ = conn.Write([]byte("READY=1\nSTATUS=" + strings.ReplaceAll(status, "\n", " ") + "\n"))
}
