//go:build unix

package hold

import (
	"bytes"
	"context"
	"os"
	"time"
)

// releaseRequest is the line that [Release] appends to the lock file to ask the holder, the background
// process that keeps the lock, to release it. The holder cannot treat SIGTERM alone as a request, because
// systemd sends it to every process in a unit that it stops. The SIGTERM from Release only prompts the holder
// to look for this line. Older zooctl versions append nothing, so the holder also accepts a process that is
// waiting for the file's flock as a request.
const requestLine = "\nrelease\n"

// After a SIGTERM, the holder polls for a request with exponential backoff, because the sender starts waiting
// for the flock only after sending the signal.
const (
	firstRequestCheck = time.Millisecond
	lastRequestCheck  = 10 * time.Second
)

func writeRequest(file string) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = f.WriteString(requestLine)
	return err
}

func hasRequest(f *os.File) bool {
	info, err := f.Stat()
	if err != nil {
		return false
	}
	end := make([]byte, len(requestLine))
	_, err = f.ReadAt(end, info.Size()-int64(len(end)))
	return err == nil && bytes.Equal(end, []byte(requestLine))
}

// awaitRequest blocks until another process requests a release through the lock file f, or ctx is done.
func awaitRequest(ctx context.Context, f *os.File, sigterm <-chan os.Signal) {
	var next <-chan time.Time
	for pause := firstRequestCheck; ; pause *= 2 {
		select {
		case <-sigterm:
			pause = firstRequestCheck
		case <-next:
		case <-ctx.Done():
			return
		}
		if hasRequest(f) || hasWaiter(ctx, f) {
			return
		}
		if next = nil; pause < lastRequestCheck {
			next = time.After(pause)
		}
	}
}
