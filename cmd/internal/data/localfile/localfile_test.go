package localfile

import (
	"errors"
	"io/fs"
	"os"
	"testing"
)

func TestTemporaryFileIsGoneAfterClose(t *testing.T) {
	f, err := CreateTemp()
	if err != nil {
		t.Fatal(err)
	}
	_, writeErr := f.WriteString("secret")
	_, readErr := f.ReadAt(make([]byte, 6), 0)
	if err := errors.Join(writeErr, readErr, f.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(f.Name()); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("stat %s: got %v, want ErrNotExist", f.Name(), err)
	}
}
