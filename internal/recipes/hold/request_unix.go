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
// to look for this line. Release may be unable to append it, for example on a full disk, so the holder also
// accepts a process that is waiting for the file's flock as a request.
const releaseRequest = "\nrelease\n"

// After a SIGTERM, the holder polls for a request with exponential backoff, because the sender starts waiting
// for the flock only after sending the signal.
const (
	minRequestPollDelay = time.Millisecond
	maxRequestPollDelay = 10 * time.Second
)

func writeReleaseRequest(file string) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = f.WriteString(releaseRequest)
	return err
}

func hasReleaseRequest(f *os.File) bool {
	info, err := f.Stat()
	if err != nil {
		return false
	}
	end := make([]byte, len(releaseRequest))
	_, err = f.ReadAt(end, info.Size()-int64(len(end)))
	return err == nil && bytes.Equal(end, []byte(releaseRequest))
}

// awaitReleaseRequest blocks until another process requests a release through the lock file f, or ctx is done.
func awaitReleaseRequest(ctx context.Context, f *os.File, sigterm <-chan os.Signal) {
	var next <-chan time.Time
	for pause := minRequestPollDelay; ; pause *= 2 {
		select {
		case <-sigterm:
			pause = minRequestPollDelay
		case <-next:
		case <-ctx.Done():
			return
		}

		if hasReleaseRequest(f) || hasFlockWaiter(ctx, f) {
			return
		}

		next = nil
		if pause < maxRequestPollDelay {
			next = time.After(pause)
		}
	}
}
