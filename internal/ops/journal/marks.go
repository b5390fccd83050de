package journal

import (
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
	"strconv"
	"time"
)

// zxidTTL is how long a zxid stored in Marks remains valid.
const zxidTTL = time.Hour

// Marks implements [backup.Memory]. It stores an ensemble's zxids by name for one hour, each in a small file
// in Dir. It is best effort and reports no errors. It is unrelated to [Journal.MarkUnsaved].
type Marks struct{ Dir, Ensemble string }

func (m Marks) file(name string) string {
	sum := sha256.Sum256([]byte(m.Ensemble + "\n" + name))
	return filepath.Join(m.Dir, hex.EncodeToString(sum[:]))
}

// Recall returns the zxid stored under name, or 0.
func (m Marks) Recall(name string) int64 {
	info, err := os.Stat(m.file(name))
	if err != nil || time.Since(info.ModTime()) > zxidTTL {
		return 0
	}
	text, _ := os.ReadFile(m.file(name)) // an unreadable file yields 0
	zxid, _ := strconv.ParseInt(string(text), 10, 64)
	return zxid
}

// Store saves a zxid under name and deletes expired files.
func (m Marks) Store(name string, zxid int64) {
	if New(m.Dir).ensureDir() != nil {
		return
	}
	_ = os.WriteFile(m.file(name), strconv.AppendInt(nil, zxid, 10), 0o600)
	files, _ := os.ReadDir(m.Dir)
	for _, f := range files {
		if info, err := f.Info(); err == nil && time.Since(info.ModTime()) > zxidTTL {
			_ = os.Remove(filepath.Join(m.Dir, f.Name()))
		}
	}
}
