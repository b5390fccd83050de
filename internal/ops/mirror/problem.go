package mirror

import (
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"syscall"

	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/ops"
)

// Possible causes of a [Problem]. Others are [ops.ErrNoAuth] and file names that the file system rejects.
var (
	ErrInTheWay = errors.New("a file or directory that the mirror did not write is in the way")
	ErrExtra    = errors.New("this local file or directory does not correspond to any znode and was not created by this mirror")
)

// Problem is a difference between the directory and the subtree.
type Problem struct {
	Znode string // empty if the file has no znode
	File  string // relative to the directory
	Err   error
}

// sameFileError is a [folder.ErrSameFile] whose text names the other znode. It is comparable, so that
// duplicates are not reported again.
type sameFileError string

func (e sameFileError) Error() string { return string(e) }
func (sameFileError) Unwrap() error   { return folder.ErrSameFile }

// invalidNameErrors are the errors with which a file system rejects a name.
var invalidNameErrors = []error{syscall.ENAMETOOLONG, syscall.EILSEQ, syscall.EINVAL}

// isZnodeSpecific reports whether the problem is limited to this znode, so that mirroring can continue.
func (p Problem) isZnodeSpecific() bool {
	return slices.ContainsFunc(append([]error{ops.ErrNoAuth, ErrInTheWay, folder.ErrSameFile, syscall.ENOTDIR}, invalidNameErrors...), func(err error) bool { return errors.Is(p.Err, err) })
}

// setProblem records or clears the problem of a file.
func (m *Mirror) setProblem(p Problem) {
	old, known := m.problems[p.File]
	if p.Err == nil {
		delete(m.problems, p.File)
		return
	}
	m.problems[p.File] = p
	if !known || !errors.Is(p.Err, old.Err) {
		m.unreported[p.File] = true
	}
}

// reportNewProblems reports new problems. It runs after a batch of updates, because a later update in the
// batch may resolve a problem.
func (m *Mirror) reportNewProblems() {
	if m.opts.Report != nil {
		for _, name := range slices.Sorted(maps.Keys(m.unreported)) {
			if p, ok := m.problems[name]; ok && !m.isCausedByParent(p) {
				m.opts.Report(p)
			}
		}
	}
	clear(m.unreported)
}

// markUnfinished marks the directory as incomplete until recordMissing runs, so that 'zooctl apply' does not
// treat it as a full copy.
func (m *Mirror) markUnfinished() error {
	m.missing = nil
	return folder.WriteMissing(m.dirs.Top, map[string]folder.Absence{"": folder.Unfinished})
}

// recordMissing records in the directory which znodes could not be copied, so that 'zooctl apply' does not
// delete them.
func (m *Mirror) recordMissing() error {
	missing := make(map[string]folder.Absence)
	for _, p := range m.problems {
		below := strings.TrimSuffix(strings.TrimPrefix(p.Znode, strings.TrimSuffix(m.rootZnode, "/")), "/")
		switch {
		case errors.Is(p.Err, ops.ErrNoAuth):
			missing[below] = folder.Denied
		case p.Znode != "":
			missing[below] = folder.Omitted
		}
	}

	if m.missing != nil && maps.Equal(m.missing, missing) {
		return nil
	}
	if err := folder.WriteMissing(m.dirs.Top, missing); err != nil {
		return err
	}
	m.missing = missing
	return nil
}

// isCausedByParent reports whether p is only a consequence of failing to create the parent's directory.
func (m *Mirror) isCausedByParent(p Problem) bool {
	above, ok := m.problems[path.Dir(p.File)]
	return ok && p.File != "." && p.Znode != "" && above.Znode != "" && !errors.Is(p.Err, ops.ErrNoAuth) && !errors.Is(above.Err, ops.ErrNoAuth)
}
