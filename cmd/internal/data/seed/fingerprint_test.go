package seed

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/ops/backup"
)

// Each release has copied the same znodes in its own way, and has stored these fingerprints for its copies.
func TestFingerprintsIncludeThoseOfExistingClusters(t *testing.T) {
	archive := must.Get(txtar.ParseFile("testdata/copies.txtar"))(t)
	for i, f := range archive.Files {
		archive.Files[i].Data = []byte(strings.TrimSuffix(string(f.Data), "\n")) // the values have no newline
	}
	dir := t.TempDir()
	require.NoError(t, txtar.Write(archive, dir))

	for _, tt := range []struct{ name, d9039d954, f83103e87 string }{
		{"open/app.yaml",
			"7a3b1e7f9be774647170768d5748936771213ec7dd945cd14ec4d783dcd44eeb",
			"54aa256e5cafa93fa1952daecd919c5d97d9ef374a7dcae7cbdac1c505c6bf90"},
		{"open/outer/app",
			"005c6fca4cb586cef4c130b549194a4f960e3c1518bdf08fff92bc8200e14381",
			"2ecd54db8bfd5b9524246b96d3c0457570f6ede58f5466b97a8caac4d9f3b2fa"},
		{"open/outer",
			"f80d8724e1c4b2940ce92f24a7b35bd044a3e4791f3bc68a5399d27255be226a",
			"6cf08d6e54f7947b8fe8a5e854a03336dc037ffaab48b58c94c2fbbc949fac37"},
		{"private/app.yaml",
			"23b0a3b6edc66b8a19d630c2723fef45f7760f1dbd643a5f08499f05ee80e2fb",
			"b422ef3e784e62d27076a0a75319ec67cb9e436c159f33743004e343dfa696ee"},
		{"private/outer/app",
			"ce459e8baf1c9078f5c7e69f4d48354f2cb141bed0b69f2a8152884203939b84",
			"ce459e8baf1c9078f5c7e69f4d48354f2cb141bed0b69f2a8152884203939b84"},
		{"private/outer/app/a",
			"597b6804f373dc51c8077f1b8c58169f87fe5421f3f1783ae3bfc1f06d477ba9",
			"597b6804f373dc51c8077f1b8c58169f87fe5421f3f1783ae3bfc1f06d477ba9"},
	} {
		s := Seed{tree: openCopy(t, filepath.Join(dir, tt.name))}
		ids := must.Get(s.scan(t.Context()))(t)
		assert.Contains(t, ids, tt.d9039d954, "fingerprints of %s", tt.name)
		assert.Contains(t, ids, tt.f83103e87, "fingerprints of %s", tt.name)
	}
}

// openCopy opens an export file or directory as --seed does.
func openCopy(t *testing.T, name string) backup.Tree {
	if filepath.Ext(name) == ".yaml" {
		text := must.Get(os.ReadFile(name))(t)
		return must.Get(backup.OpenFile(strings.NewReader(string(text))))(t)
	}

	dir := must.Get(backup.OpenFolder(name, backup.FolderOptions{Root: "/"}))(t)
	t.Cleanup(dir.Close)
	return dir
}
