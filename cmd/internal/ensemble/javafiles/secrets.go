package javafiles

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/plaintext"
)

// secretsDir is the directory for copied passwords, next to config.yaml.
const secretsDir = "imported-secrets"

// Secrets tracks a context's copied password files while the context is changed, so that [Secrets.Prune] can
// delete the unused ones.
type Secrets struct {
	dirs     config.Dirs
	context  string
	files    []string
	hadFiles bool // the context had such files before this change
}

// SecretsOf returns the copied passwords of a context that is about to be added, replaced or removed.
func SecretsOf(dirs config.Dirs, name string) *Secrets {
	s := &Secrets{dirs: dirs, context: name}
	c, _ := dirs.Context(name) // a new context has no secrets, and a broken config.yaml is reported by the edit
	for _, file := range secretFiles(c) {
		if filepath.Dir(file) == s.dir() {
			s.files = append(s.files, file)
		}
	}
	s.hadFiles = len(s.files) > 0
	return s
}

func (s *Secrets) dir() string { return filepath.Join(s.dirs.Config, secretsDir) }

// secretFiles returns the files named by the @FILE references in a context's identities and TLS passwords.
func secretFiles(c config.Context) []string {
	references := []string{c.Password, c.CAPassword}
	for _, identity := range c.Auth {
		_, ref, _ := strings.Cut(identity, ":")
		references = append(references, ref)
	}

	var files []string
	for _, ref := range references {
		if file, ok := strings.CutPrefix(ref, "@"); ok {
			files = append(files, filepath.Clean(file))
		}
	}
	return files
}

// write stores a secret in a file with a new random name, so that the old context keeps working until it is
// replaced.
func (s *Secrets) write(kind, description, secret string) (string, error) {
	if string(plaintext.Secret([]byte(secret))) != secret || strings.Contains(secret, "\x00") {
		return "", errtext.New(failure.ErrInput, "cannot store %s in a file: it contains a line ending, a NUL or only spaces", description)
	}
	if s.dirs.Config == "" {
		return "", errtext.New(failure.ErrNotWritten, "cannot determine the home directory: set HOME")
	}

	file := filepath.Join(s.dir(), fmt.Sprintf("%.60s.%s.%.8s", url.QueryEscape(s.context), kind, rand.Text()))
	defer userdir.ReturnToSudoUser(file)()
	err := os.MkdirAll(s.dir(), 0o700)
	if err == nil {
		s.files = append(s.files, file)
		err = atomicfile.WriteNoFollow(file, []byte(secret))
	}
	if err != nil {
		return "", errtext.New(failure.ErrNotWritten, "cannot store %s: %v", description, err)
	}
	return file, nil
}

// Prune removes the tracked files that no context refers to. Call it after the change, even if the change
// failed.
func (s *Secrets) Prune() error {
	if len(s.files) == 0 {
		return nil
	}

	_, all, err := s.dirs.Contexts()
	if err != nil && s.hadFiles { // a context in the broken file may still need them
		return err
	}
	var used []string
	for _, c := range all {
		used = append(used, secretFiles(c)...)
	}

	for _, file := range s.files {
		if slices.Contains(used, file) {
			continue
		}
		if err := os.Remove(file); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return errtext.New(failure.ErrNotWritten, "cannot remove a saved password file that is no longer used: %v", err)
		}
	}
	return nil
}
