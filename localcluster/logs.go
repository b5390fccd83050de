package localcluster

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// LogLine is a line of a server's log.
type LogLine struct {
	Server int    `json:"server"`
	Line   string `json:"line"`
}

// logPollInterval is the interval at which Logs checks for new lines.
const logPollInterval = 100 * time.Millisecond

// Logs yields everything that the given servers have logged since the cluster was created, server by server.
// If follow is set, it then yields new lines until ctx is done.
func (c *Cluster) Logs(ctx context.Context, servers []int, follow bool) iter.Seq2[LogLine, error] {
	return func(yield func(LogLine, error) bool) {
		logs := make([]*logReader, len(servers))
		for i, id := range servers {
			logs[i] = &logReader{server: id, file: logFile(c.dir, id)}
			defer logs[i].close()
		}

		for {
			for _, l := range logs {
				if more, err := l.read(yield); !more {
					return
				} else if err != nil {
					yield(LogLine{}, err)
					return
				}
			}
			if !follow || !await.Sleep(ctx, logPollInterval) {
				return
			}
		}
	}
}

// logReader reads a log as it grows.
type logReader struct {
	server      int
	file        string
	f           *os.File
	r           *bufio.Reader
	partialLine string // an incomplete last line
}

func (l *logReader) close() {
	if l.f != nil {
		_ = l.f.Close() // the file was opened read-only
	}
}

// read yields the complete lines written since the last call. more is false if yield returned false.
func (l *logReader) read(yield func(LogLine, error) bool) (more bool, err error) {
	if l.f == nil {
		// Unlike os.Open, OpenInRoot lets Windows delete the file while it is open.
		f, err := os.OpenInRoot(filepath.Split(l.file))
		if errors.Is(err, os.ErrNotExist) {
			return true, nil // the server has not started yet
		}
		if err != nil {
			return true, err
		}
		l.f, l.r = f, bufio.NewReader(f)
	}

	for {
		text, err := l.r.ReadString('\n')
		l.partialLine += text
		if errors.Is(err, io.EOF) {
			return true, nil
		}
		if err != nil {
			return true, err
		}

		line := strings.TrimSuffix(l.partialLine, "\n")
		l.partialLine = ""
		if !yield(LogLine{l.server, line}, nil) {
			return false, nil
		}
	}
}

// CopyLogs copies the server logs, the supervisor log and the event log to dir, a directory outside the
// cluster.
func (c *Cluster) CopyLogs(dir string) error {
	size, err := c.Size()
	if err != nil {
		return err
	}

	files := map[string]string{"supervisor.log": "supervisor.log", "events.jsonl": "events.jsonl"}
	for id := 1; id <= size; id++ {
		files[fmt.Sprintf("server-%d.log", id)] = logFile("", id)
	}

	for to, from := range files {
		b, err := os.ReadFile(filepath.Join(c.dir, from))
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, to), b, 0o600)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
