package argument

import (
	"os"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func TestPathsAreRejectedOnlyIfGitBashConvertedThemToWindowsPaths(t *testing.T) {
	t.Chdir(t.TempDir())
	os.Mkdir("C:", 0o700) // simulate the C: drive on systems other than Windows
	env := map[string]string{"MSYSTEM": "UCRT64", "MSYSTEM_PREFIX": "C:/msys64/ucrt64", "HOME": `C:\msys64\home\ann`, "XDG_CONFIG_HOME": t.TempDir()}
	r := Reader{Getenv: func(name string) string { return env[name] }}

	for _, c := range []struct {
		word     string
		kind     spec.Kind
		rejected bool
	}{
		{"C:/msys64/app", spec.Znode, true},
		{"C:/msys64/home/ann/app", spec.Znode, true},
		{"Q:/b", spec.Pattern, true},
		{`prod;C:\msys64\app`, spec.Znode, true},
		{"app", spec.Znode, false},

		{"C:/msys64/copy", spec.Location, true},
		{"Q:/copy", spec.Location, true},
		{`prod;C:\msys64\app`, spec.Source, true},
		{"@C:/msys64/tmp/app.yaml", spec.Location, false},
		{"C:/msys64/home/ann/out", spec.Location, false},
		{`C:\msys64\tmp\out`, spec.Location, false},
		{"C:/msys64/tmp/app.yaml", spec.Source, false},
		{"C:/msys64/tmp/value", spec.File, false},

		{"C:/msys64/no/such/file", spec.Word, true},
		{".dir=C:/msys64/no/such/file", spec.Word, true},
		{"C:/data", spec.Word, false},
		{`C:\msys64\usr\bin\bash.exe`, spec.Word, false},
		{`{"shell":"C:/msys64/usr/bin/bash.exe"}`, spec.Word, false},
		{"digest:@C:/msys64/etc/secret", spec.Word, false},
	} {
		_, err := r.CheckGitBash(c.word, c.kind)
		assert.Equal(t, c.rejected, err != nil, "whether CheckGitBash(%q, %c) fails; got %v", c.word, c.kind, err)
	}
}
