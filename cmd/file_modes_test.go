package cmd

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// This test reads the source, because many files are created only in rare situations. It does not see a mode that is
// stored in a variable.
func TestSourceCreatesOnlyPrivateFiles(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()

	openToOthers := []*regexp.Regexp{regexp.MustCompile(`os\.Create\(`)}
	for _, function := range []string{"OpenFile", "WriteFile", "Mkdir", "MkdirAll", "Chmod", "SetPermissions"} {
		// One pattern per function is much faster than an alternation.
		openToOthers = append(openToOthers, regexp.MustCompile(function+`\(.*\b(0o?[0-7](0[1-7]|[1-7][0-7])|ModePerm)\b`))
	}

	source := os.DirFS("..")
	for layer := range allowedImports {
		require.NoError(t, fs.WalkDir(source, layer, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") || isTestHelper(filepath.ToSlash(filepath.Dir(name))) {
				return err
			}

			text, err := fs.ReadFile(source, name)
			for _, pattern := range openToOthers {
				if call := pattern.Find(text); call != nil {
					t.Errorf("%s has %q, want mode 0o600 or 0o700", name, call)
				}
			}
			return err
		}))
	}
}
