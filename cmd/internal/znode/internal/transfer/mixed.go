package transfer

import (
	"path/filepath"

	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
)

// unstableSuffix ends the name of a mixed copy that was saved beside an earlier copy.
const unstableSuffix = ".unstable"

// unstableName returns where a mixed copy goes if the file or directory name must be kept.
func unstableName(name string) string {
	name = filepath.Clean(name)
	if base := filepath.Base(name); base == "." || base == ".." {
		if absolute, err := filepath.Abs(name); err == nil {
			name = absolute
		}
	}
	return name + unstableSuffix
}

// holdsBackup reports whether writing to name would replace earlier content. An inherited descriptor is written in
// place, even if it is a regular file.
func holdsBackup(name string) bool {
	_, isStream := localfile.Descriptor(name)
	return !isStream && hasContent(name)
}

// DescribeKept returns the warning that a mixed copy has not replaced name.
func DescribeKept(name string) string {
	return name + " was not replaced, because the new copy may mix several states; the new copy goes to " + unstableName(name)
}

// WorstFlaw returns the error that decides the exit code of a copy. mixed says that no consistent state was found, and
// other is any other flaw. Both may be nil. If there are two, it passes the first to warn.
func WorstFlaw(warn func(string), mixed, other error) error {
	if other == nil {
		return mixed
	}
	if mixed != nil {
		warn(mixed.Error())
	}
	return other
}
