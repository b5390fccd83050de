package localfile

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// maxLinks limits how many symbolic links Descriptor follows.
const maxLinks = 8

// Descriptor returns the file descriptor that a name such as /dev/stdout or /dev/fd/3 refers to.
func Descriptor(name string) (fd int, ok bool) {
	for range maxLinks {
		name = filepath.Clean(name)
		switch name {
		case "/dev/stdout":
			return 1, true
		case "/dev/stderr":
			return 2, true
		}
		for _, dir := range []string{"/dev/fd/", "/proc/self/fd/"} {
			if number, found := strings.CutPrefix(name, dir); found {
				fd, err := strconv.Atoi(number)
				return fd, err == nil
			}
		}

		target, err := os.Readlink(name)
		if err != nil {
			break
		}
		if !filepath.IsAbs(target) {
			target = filepath.Join(filepath.Dir(name), target)
		}
		name = target
	}
	return 0, false
}

// IsStdout reports whether an output file name refers to stdout.
func IsStdout(name string) bool {
	fd, ok := Descriptor(name)
	return name == "-" || name == "@-" || (ok && fd == 1)
}

// IsStdin reports whether name refers to stdin. It accepts /dev/stdin even on a system without that file. In the
// shell, a command must not open such a name, because it would get the shell's stdin instead of its pipe.
func IsStdin(name string) bool {
	fd, isDescriptor := Descriptor(name)
	return name == "/dev/stdin" || (isDescriptor && fd == 0)
}
