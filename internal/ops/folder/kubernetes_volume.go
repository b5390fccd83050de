package folder

import (
	"os"
	"path/filepath"
	"strings"
)

// kubernetesDataLink is the symbolic link that points to the current files of a mounted Kubernetes ConfigMap
// or Secret. Every visible file in the volume is a link of the form ..data/NAME.
const kubernetesDataLink = "..data"

// resolveKubernetesVolume returns the directory that holds the actual files if dir is a Kubernetes volume, and dir
// otherwise.
func resolveKubernetesVolume(dir string) string {
	current, err := os.Readlink(filepath.Join(dir, kubernetesDataLink))
	if err != nil || !filepath.IsLocal(current) {
		return dir
	}

	entries, err := os.ReadDir(dir)
	if err != nil {
		return dir
	}
	for _, e := range entries {
		target, _ := os.Readlink(filepath.Join(dir, e.Name()))
		if !strings.HasPrefix(e.Name(), "..") && target != filepath.Join(kubernetesDataLink, e.Name()) {
			return dir // dir also contains other files, which must not be skipped
		}
	}
	return filepath.Join(dir, current)
}
