package datadir

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/text/hints"
)

// Names of the files in which an ensemble member stores its epoch numbers.
const (
	currentEpochFile  = "currentEpoch"
	acceptedEpochFile = "acceptedEpoch"
)

var errNoNumber = errors.New("the file has no number")

func (d *Dir) readEpoch(name string) (int64, error) {
	if f, ok := d.archivedFiles[name]; ok {
		return parseNumber(io.NewSectionReader(f.section, 0, f.Size))
	}
	if d.isSingleFile() || d.archivedFiles != nil {
		return 0, fs.ErrNotExist
	}
	return readNumber(filepath.Join(d.dataDir, name))
}

// readNumber reads a file with a decimal number in its first line.
func readNumber(path string) (int64, error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return 0, fs.ErrNotExist
	}
	f, err := os.Open(path)
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return parseNumber(f)
}

func parseNumber(f io.Reader) (int64, error) {
	text, err := io.ReadAll(io.LimitReader(f, 64))
	if err != nil {
		return 0, err
	}
	line, _, _ := strings.Cut(string(text), "\n")
	epoch, err := strconv.ParseInt(strings.TrimSuffix(line, "\r"), 10, 64)
	if err != nil {
		return 0, errNoNumber
	}
	return epoch, nil
}

// checkEpochs reports epoch files that would stop an ensemble member from starting. A missing file defaults
// to the epoch of the last zxid.
func (c *checker) checkEpochs(lastZxid int64) error {
	logged := epochOf(lastZxid)
	least := logged
	reason := "that of the last zxid"

	for _, name := range []string{currentEpochFile, acceptedEpochFile} {
		epoch, err := c.readEpoch(name)
		if errors.Is(err, fs.ErrNotExist) {
			epoch, err = logged, nil
		}
		if name == currentEpochFile && err == nil && epoch < least {
			// The server may have stopped before it renamed the temporary file.
			if next, err := c.readEpoch(currentEpochFile + ".tmp"); err == nil {
				epoch = next
			}
		}

		f := Finding{Severity: Fatal, File: filepath.Join(c.dataDir, name), Remedy: fmt.Sprintf("write %d into the file; nothing is lost", least)}
		f.Command = writeNumber.Line(least, hints.File(f.File))
		switch {
		case errors.Is(err, errNoNumber):
			f.Problem = err.Error()
			c.add(f)
		case err != nil:
			return err
		case epoch < least:
			f.Problem = fmt.Sprintf("the epoch %d is below %s, %d", epoch, reason, least)
			c.add(f)
		case name == currentEpochFile:
			least = epoch
			reason = currentEpochFile
		}
	}
	return nil
}
