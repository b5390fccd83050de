package folder

import (
	"os"
	"path/filepath"
	"strings"
)

// volumeData is the link that Kubernetes points to the current files of a mounted ConfigMap or Secret. All visible
// names of the volume are links through it.
const volumeData = "..data"

// volumeContent returns the directory that holds the actual files if dir is a Kubernetes volume, and dir
// otherwise.
func volumeContent(dir string) string {
	current, err := os.Readlink(filepath.Join(dir, volumeData))
	if err != nil || !filepath.IsLocal(current) {
		return dir
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return dir
	}
	for _, e := range entries {
		target, _ := os.Readlink(filepath.Join(dir, e.Name()))
		if !strings.HasPrefix(e.Name(), "..") && target != filepath.Join(volumeData, e.Name()) {
			return dir // dir also contains other files, which must not be skipped
		}
	}
	return filepath.Join(dir, current)
}
