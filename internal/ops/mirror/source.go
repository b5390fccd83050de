package mirror

import (
	"os"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/ops"
)

// SourceOf returns the [Options.Source] recorded in dir. It returns "" if dir is not a mirror of top or has
// no recorded source.
func SourceOf(top, dir string) string {
	written := manifestOf(top, dir)
	if written == nil {
		return ""
	}
	_ = written.root.Close() // nothing was written, so the error is irrelevant
	return written.source()
}

// manifestOf reads the manifest in dir. The caller must close its root. The result is nil if dir is not a
// readable mirror of top; [New] reports the reason.
func manifestOf(top, dir string) *manifest {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil
	}
	if known, _ := isMirrorOf(top, root); known {
		if written, _, err := openManifest(root); err == nil {
			return written
		}
	}
	_ = root.Close() // nothing was written, so the error is irrelevant
	return nil
}

// SetSource updates the [Options.Source] recorded in dir, for callers that write into a mirror's directory
// without using a [Mirror]. It does nothing if dir has no mirror manifest.
func SetSource(dir, source string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }() // nothing to flush

	written, hasManifest, err := openManifest(root)
	if err != nil || !hasManifest || includesSource(written.source(), source) {
		return err
	}
	defer written.close()

	if err := written.setSource(source); err != nil {
		return err
	}
	return written.compact()
}

func (m *manifest) source() string { return m.value(folder.SourceMark) }

// value returns the rest of the entry that begins with prefix, or "".
func (m *manifest) value(prefix string) string {
	for name := range m.names {
		if rest, ok := strings.CutPrefix(name, prefix); ok {
			return rest
		}
	}
	return ""
}

// setSource replaces the recorded source. An empty source is ignored.
func (m *manifest) setSource(source string) error {
	old := m.source()
	if source == "" || includesSource(old, source) {
		return nil
	}
	if err := m.remove(folder.SourceMark + old); err != nil {
		return err
	}
	return m.add(folder.SourceMark + source)
}

// includesSource reports whether source adds nothing to the recorded connection string: it has the same chroot
// and no other server. Rewriting the record would then only show up as a change in git or rsync.
func includesSource(recorded, source string) bool {
	known, knownChroot, errRecorded := ops.ParseServers(recorded)
	servers, chroot, errSource := ops.ParseServers(source)
	if errRecorded != nil || errSource != nil {
		return recorded == source
	}
	return chroot == knownChroot && !slices.ContainsFunc(servers, func(server string) bool {
		return !slices.ContainsFunc(known, func(other string) bool { return strings.EqualFold(server, other) })
	})
}
