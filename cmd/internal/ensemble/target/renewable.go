package target

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/zooctl/zooctl/internal/auth/keystore"
	"github.com/zooctl/zooctl/ops"
)

// renewable returns the name by which each connection, and the guard, can read a file again. It returns "" for what
// can be read only once or only by this process: a pipe, or a descriptor such as /dev/stdin.
func renewable(file string) string {
	info, err := os.Stat(file)
	if err != nil || !info.Mode().IsRegular() {
		return ""
	}
	file, _ = filepath.Abs(file) // "" after a failure
	for _, descriptors := range []string{"/dev/std", "/dev/fd/", "/proc/self/"} {
		if strings.HasPrefix(file, descriptors) {
			return ""
		}
	}
	return file
}

// fileOf returns the file in the place of a secret, or "" if that is not @FILE.
func fileOf(where string) string {
	if file, isFile := strings.CutPrefix(where, "@"); isFile {
		return file
	}
	return ""
}

// renewableStore returns where a store has come from, or nil if it cannot be read again.
func renewableStore(s keystore.Store, passwordFile string) *ops.KeyStore {
	store := &ops.KeyStore{File: renewable(s.Name), KeyFile: renewable(s.KeyName), Type: s.Type, Password: s.Password, PasswordFile: renewable(passwordFile)}
	if store.File == "" || (store.KeyFile == "" && s.KeyName != "") {
		return nil
	}
	return store
}
