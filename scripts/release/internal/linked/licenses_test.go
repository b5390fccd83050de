package linked

import (
	"errors"
	"runtime/debug"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// moduleWith returns a module whose files each hold "text of NAME".
func moduleWith(names ...string) source {
	files := fstest.MapFS{}
	for _, name := range names {
		files[name] = &fstest.MapFile{Data: []byte("text of " + name + "\n")}
	}
	return source{files: files}
}

func TestTermsHaveEachLicenseAndNoticeOfAModule(t *testing.T) {
	wanted := []string{"LICENSE-BSD", "LICENSE.md", "UNLICENSE", "COPYING", "NOTICE", "PATENTS", "zstd/xxhash/LICENSE.txt"}
	others := []string{"license.go", "license_test.go", "README.md", "testdata/LICENSE"}
	text, err := moduleWith(append(others, wanted...)...).licenseTexts()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range wanted {
		if !strings.Contains(string(text), "text of "+name+"\n") {
			t.Errorf("%s is missing", name)
		}
	}
	if n := strings.Count(string(text), "text of "); n != len(wanted) {
		t.Errorf("%d files, want %d:\n%s", n, len(wanted), text)
	}
}

func TestAModuleWithoutALicenseIsRefused(t *testing.T) {
	for name, module := range map[string]source{
		"nothing":           moduleWith("main.go"),
		"a notice":          moduleWith("NOTICE"),
		"only for one part": moduleWith("part/LICENSE"),
		"an empty file":     {files: fstest.MapFS{"LICENSE": {Data: []byte("\n")}}},
	} {
		if _, err := module.licenseTexts(); !errors.Is(err, errNoLicense) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestAProgramWithAnotherVersionOfAModuleIsRefused(t *testing.T) {
	testkind.Program(t, "go")
	_, err := sourcesOf(&debug.BuildInfo{Deps: []*debug.Module{{Path: "github.com/spf13/cobra", Version: "v0.0.1"}}})
	if err == nil || !strings.Contains(err.Error(), "cobra v0.0.1") {
		t.Errorf("got %v", err)
	}
}
