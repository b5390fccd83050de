package linked

import (
	"runtime/debug"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testinput"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// moduleWith returns a fake Go module with the named files. A file named LICENSE contains "text of LICENSE".
func moduleWith(names ...string) source {
	files := fstest.MapFS{}
	for _, name := range names {
		files[name] = &fstest.MapFile{Data: []byte("text of " + name + "\n")}
	}
	return source{files: files}
}

func TestLicenseTextsIncludeEveryLicenseAndNotice(t *testing.T) {
	wanted := []string{"LICENSE-BSD", "LICENSE.md", "UNLICENSE", "COPYING", "NOTICE", "PATENTS", "zstd/xxhash/LICENSE.txt"}
	others := []string{"license.go", "license_test.go", "README.md", "testdata/LICENSE"}
	text, err := moduleWith(append(others, wanted...)...).licenseTexts()
	require.NoError(t, err)
	for _, name := range wanted {
		assert.Contains(t, string(text), "text of "+name+"\n", "license texts")
	}
	if n := strings.Count(string(text), "text of "); n != len(wanted) {
		t.Errorf("%d files, want %d:\n%s", n, len(wanted), text)
	}
}

func TestModuleWithoutLicenseIsRejected(t *testing.T) {
	for name, module := range map[string]source{
		"nothing":                     moduleWith("main.go"),
		"a notice":                    moduleWith("NOTICE"),
		"a license in a subdirectory": moduleWith("part/LICENSE"),
		"an empty file":               {files: fstest.MapFS{"LICENSE": {Data: []byte("\n")}}},
	} {
		_, err := module.licenseTexts()
		assert.ErrorIs(t, err, errNoLicense, "licenseTexts for a module with %s", name)
	}
}

func TestLicenseLookupFailsIfBinaryWasBuiltWithDifferentModuleVersion(t *testing.T) {
	testkind.Program(t, "go")
	testinput.Files(t, "../../../../go.mod", "../../../../go.sum")

	_, err := sourcesOf(&debug.BuildInfo{Deps: []*debug.Module{{Path: "github.com/spf13/cobra", Version: "v0.0.1"}}})
	assert.ErrorContains(t, err, "cobra v0.0.1", "sourcesOf with a different version of cobra")
}
