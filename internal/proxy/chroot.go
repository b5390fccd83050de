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
	path := field(&r.Step)
	*path = cfg.clientPath(*path)
	for i := range r.Parts {
		path = field(&r.Parts[i])
		*path = cfg.clientPath(*path)
	}
}

func requestedPath(s *traffic.Step) *string { return &s.Path }
func createdPath(s *traffic.Step) *string   { return &s.Created }
