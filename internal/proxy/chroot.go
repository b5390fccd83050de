package proxy

import (
	"cmp"
	"strings"

	"github.com/zooctl/zooctl/internal/proxy/traffic"
)

// clientPath strips the chroot from path. Paths outside the chroot, such as /zookeeper/config, are unchanged.
func (cfg *Config) clientPath(path string) string {
	if rest, ok := strings.CutPrefix(path, cfg.Chroot); ok && cfg.Chroot != "" && (rest == "" || rest[0] == '/') {
		return cmp.Or(rest, "/")
	}
	return path
}

// removeChroot strips the chroot from the given path field of r and of each operation in a multi.
func (cfg *Config) removeChroot(r *traffic.Request, field func(*traffic.Step) *string) {
	if cfg.Chroot == "" {
		return
	}

	strip := func(s *traffic.Step) {
		if path := field(s); *path != "" {
			stripped := cfg.clientPath(*path)
			s.InChroot, *path = stripped != *path, stripped
		}
	}

	strip(&r.Step)
	for i := range r.Parts {
		strip(&r.Parts[i])
	}
}

func requestedPath(s *traffic.Step) *string { return &s.Path }
func createdPath(s *traffic.Step) *string   { return &s.Created }
