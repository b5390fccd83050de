package target

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/ops"
)

// rereadablePath returns an absolute path from which later connections, including those of a job's watchdog
// process, can reread a credential file. It returns "" if the file can be read only once or only by this
// process, such as a pipe or /dev/stdin.
func rereadablePath(file string) string {
	info, err := os.Stat(file)
	if err != nil || !info.Mode().IsRegular() {
		return ""
	}
	file, _ = filepath.Abs(file) // on error, file becomes "", meaning not rereadable
	if isDescriptorPath(file) {
		return ""
	}
	return file
}

// isDescriptorPath reports whether file names a file descriptor of this process, as the shell's <(…) does.
func isDescriptorPath(file string) bool {
	return strings.HasPrefix(file, "/dev/std") || strings.HasPrefix(file, "/dev/fd/") || strings.HasPrefix(file, "/proc/self/")
}

// referencedFile returns FILE for a secret reference of the form @FILE, and "" otherwise.
func referencedFile(ref string) string {
	if file, isFile := strings.CutPrefix(ref, "@"); isFile {
		return file
	}
	return ""
}

// rereadableStore returns the files and password needed to reload s, or nil if it cannot be reread.
func rereadableStore(s keystore.Store, passwordFile string) *ops.KeyStore {
	store := &ops.KeyStore{File: rereadablePath(s.Name), KeyFile: rereadablePath(s.KeyName), Type: s.Type, Password: s.Password, PasswordFile: rereadablePath(passwordFile)}
	if store.File == "" || (store.KeyFile == "" && s.KeyName != "") {
		return nil
	}
	return store
}
