package shell

import (
	"bufio"
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/sys/userdir"
)

// historySize is the maximum number of lines in the history.
const historySize = 10000

// maxStoredLineBytes is the maximum length in bytes of a command saved to the history file, which every shell reads at
// startup.
const maxStoredLineBytes = 64 << 10

// maxLinks is the maximum number of symbolic links to follow.
const maxLinks = 10

// history contains the typed lines, oldest first, and writes them to a file.
type history struct {
	file    string // "" if the history is not saved
	lines   []string
	latest  string      // the last line entered, which Up recalls even if it was kept out of lines
	onError func(error) // called if the file cannot be read or written; may be nil
}

// openHistory reads the file, which may not exist. If the file cannot be read or written, the shell works
// without it.
func openHistory(file string, fail func(error)) *history {
	h := &history{onError: fail}
	if file == "" {
		return h
	}

	var err error
	if h.file, err = resolveOwnedSymlinks(file); err != nil {
		h.disableSaving(err)
		return h
	}

	f, err := openOwned(h.file, os.O_RDONLY)
	if errors.Is(err, fs.ErrNotExist) {
		return h
	}
	if err != nil {
		h.disableSaving(err)
		return h
	}

	cut := false
	sc := bufio.NewScanner(f)
	sc.Buffer(nil, maxLine)
	for sc.Scan() {
		h.lines = append(h.lines, fromEditor(sc.Text()))
		if len(h.lines) > 2*historySize { // limits the memory for a long file
			h.lines = slices.Delete(h.lines, 0, historySize)
			cut = true
		}
	}
	_ = f.Close() // Windows cannot replace an open file

	if n := len(h.lines); cut || n > historySize {
		h.lines = slices.Clone(h.lines[max(0, n-historySize):])
		h.rewrite()
	}
	return h
}

// disableSaving stops storing lines, and reports the reason.
func (h *history) disableSaving(err error) {
	h.file = ""
	if h.onError != nil {
		h.onError(err)
	}
}

// errNotOwned means that the history file is a device or pipe, or that it or a link to it belongs to another
// user. Without this check, a symbolic link could make a shell running as root overwrite any file.
var errNotOwned = errors.New("not a regular file owned by the current user")

// resolveOwnedSymlinks follows symbolic links, for example into a dotfiles directory. Every link must belong to the
// current user.
func resolveOwnedSymlinks(file string) (string, error) {
	for range maxLinks {
		info, err := os.Lstat(file)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return file, nil // the file does not exist yet
		case err != nil:
			return "", err
		case info.Mode()&fs.ModeSymlink == 0:
			return file, nil
		case !userdir.OwnedByCurrentUser(info):
			return "", &fs.PathError{Op: "open", Path: file, Err: errNotOwned}
		}

		to, err := os.Readlink(file)
		if err != nil {
			return "", err
		}
		if !filepath.IsAbs(to) {
			// Do not use filepath.Join. It would simplify "..", which is wrong after a symbolic link.
			to = filepath.Dir(file) + string(filepath.Separator) + to
		}
		file = to
	}
	return "", &fs.PathError{Op: "open", Path: file, Err: errors.New("too many levels of symbolic links")}
}

// openOwned opens a regular file that belongs to the user of this process.
func openOwned(file string, flag int) (*os.File, error) {
	f, err := os.OpenFile(file, flag|openNoFollow|openNonBlock, 0o600)
	if err != nil {
		return nil, err
	}
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() || !userdir.OwnedByCurrentUser(info) {
		_ = f.Close() // nothing was written
		return nil, &fs.PathError{Op: "open", Path: file, Err: errNotOwned}
	}
	return f, nil
}

// add appends line to the history and its file. It skips empty lines, repeats of the previous line, and lines
// that start with a space, which is how users keep a command out of the history.
func (h *history) add(line string) {
	if h == nil || strings.TrimSpace(line) == "" || line[0] == ' ' {
		return
	}
	if n := len(h.lines); n > 0 && h.lines[n-1] == line {
		return
	}

	h.lines = append(h.lines, line)
	if h.file == "" || len(line) > maxStoredLineBytes {
		return
	}

	mkdirErr := os.MkdirAll(filepath.Dir(h.file), 0o700)
	f, err := openOwned(h.file, os.O_WRONLY|os.O_CREATE|os.O_APPEND)
	if err != nil {
		h.disableSaving(cmp.Or(mkdirErr, err))
		return
	}
	if info, err := f.Stat(); err == nil && info.Mode().Perm()&0o077 != 0 {
		_ = f.Chmod(0o600) // an existing file may be readable by other users
	}

	_, err = f.WriteString(storedForm(line))
	if err := errors.Join(err, f.Close()); err != nil {
		h.disableSaving(err)
	}
}

// withPrefix returns the lines that Up can recall after prefix was typed, oldest first.
func (h *history) withPrefix(prefix string) []string {
	lines := slices.Concat(h.lines, []string{h.latest})
	return slices.Compact(slices.DeleteFunc(lines, func(line string) bool { return line == "" || !strings.HasPrefix(line, prefix) }))
}

// rewrite replaces the file by one with the last historySize lines.
func (h *history) rewrite() {
	var text []byte
	for _, line := range h.lines {
		text = append(text, storedForm(line)...)
	}
	_ = atomicfile.WriteNoFollow(h.file, text) // after a failure the longer file stays, which does no harm
}

// storedForm encodes command as a single line of the history file. Newlines and other control characters are
// encoded as by toEditor.
func storedForm(command string) string { return toEditor(command) + "\n" }
