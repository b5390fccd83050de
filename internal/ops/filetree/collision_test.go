package filetree

import (
	"errors"
	"io/fs"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestNamesThatDifferOnlyInCaseCollide(t *testing.T) {
	files := &collisionChecker{NewRecorder(nil), make(map[string]map[string]string)}
	require.NoError(t, errors.Join(files.Mkdir("DB"), files.Create("DB/Ü", nil)))

	_, seen := files.Lstat("db")
	for i, c := range []struct {
		err   error
		other string
	}{{seen, "DB"}, {files.Mkdir("db"), "DB"}, {files.Replace("db/x", nil, 0o600), "DB"}, {files.Create("DB/ü", nil), "DB/Ü"}} {
		var collision *NameCollisionError
		require.ErrorAs(t, c.err, &collision, "operation %d on a colliding name", i)
		assert.Equal(t, c.other, collision.Other, "name that operation %d collides with", i)
	}

	assert.ErrorIs(t, files.RemoveAll("db"), fs.ErrNotExist, "RemoveAll with different case")
	assert.NoError(t, errors.Join(files.RemoveAll("DB"), files.Mkdir("db"), files.Create("db/ü", nil)), "reusing the name after its removal")
}
