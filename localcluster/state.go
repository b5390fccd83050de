package localcluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
)

const (
	omitSeed       hints.Hint = "to keep its data, run `zooctl cluster up {name}` without --seed"
	replaceCluster hints.Hint = "choose another name, or run `zooctl cluster down {name}` to delete the existing cluster and its data"
)

// stateFormat is the format version of cluster.json.
const stateFormat = 1

// clusterState holds a cluster's persistent settings. It is stored as cluster.json in the cluster's
// directory.
type clusterState struct {
	Format int    `json:"format"`
	Name   string `json:"name"`
	Engine string `json:"engine"`
	Size   int    `json:"size"`
	Dist   string `json:"dist,omitempty"`
	Ports  []int  `json:"ports"` // client ports

	Tick        time.Duration `json:"tick,omitempty"`         // ZooKeeper's tickTime, or 0 for the default
	SuperDigest string        `json:"super_digest,omitempty"` // USER:HASH of the super user
	TLS         bool          `json:"tls,omitempty"`
	SecurePorts []int         `json:"secure_ports,omitempty"` // for TLS clients

	// Attached means that the cluster is removed when the process that started it exits.
	Attached bool `json:"attached,omitempty"`
	// Listen is the bind address of the client ports, or "" for the loopback address.
	Listen string `json:"listen,omitempty"`

	Seeded  bool   `json:"seeded,omitempty"`
	SeedID  string `json:"seed_id,omitempty"`
	SkipACL bool   `json:"skip_acl,omitempty"`

	ContainerInterval time.Duration `json:"container_interval,omitempty"`
}

// clustersDir returns the directory of this user's clusters.
func clustersDir() (string, error) {
	base := userdir.State(os.Getenv)
	if base == "" {
		variable := "$HOME"
		if runtime.GOOS == "windows" {
			variable = "%LocalAppData%"
		}
		return "", fmt.Errorf("%w: %s is not defined, or is not an absolute path", ErrNoFolder, variable)
	}

	dir := filepath.Join(base, "clusters")
	err := errors.Join(checkOwner(filepath.Dir(dir)), checkOwner(dir))
	if err != nil && !errors.Is(err, ErrUntrusted) {
		err = fmt.Errorf("%w: %w", ErrNoFolder, err)
	}
	return dir, err
}

// clusterDir returns the directory of a cluster, which may not exist.
func clusterDir(name string) (string, error) {
	if err := checkName(name); err != nil {
		return "", err
	}
	r, err := clustersDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(r, name)
	return dir, checkOwner(dir)
}

func stateFile(dir string) string  { return filepath.Join(dir, "cluster.json") }
func secretFile(dir string) string { return filepath.Join(dir, "secret") }
func lockFile(dir string) string   { return filepath.Join(dir, "lock") }
func nodeDir(dir string, id int) string {
	return filepath.Join(dir, "nodes", fmt.Sprint(id))
}
func logFile(dir string, id int) string { return filepath.Join(nodeDir(dir, id), "log") }

// createdAt returns when the cluster in dir was first started, which is when its secret was written.
func createdAt(dir string) time.Time {
	info, err := os.Stat(secretFile(dir))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// readState reads the state of the cluster in dir. The error is ErrNoCluster if there is none, and a
// StateError if the state is invalid.
func readState(dir string) (*clusterState, error) {
	file := stateFile(dir)
	b, err := os.ReadFile(file)
	if errors.Is(err, os.ErrNotExist) {
		return nil, ErrNoCluster
	}
	if err != nil {
		return nil, &StateError{file, err}
	}

	var s clusterState
	if err := json.Unmarshal(b, &s); err != nil {
		return nil, &StateError{file, fmt.Errorf("the file is corrupt: %w", err)}
	}

	switch {
	case s.Format != stateFormat:
		return nil, &StateError{file, fmt.Errorf("the file has format version %d, but this zooctl supports version %d", s.Format, stateFormat)}
	case s.Size < 1 || s.Size > maxServers || len(s.Ports) != s.Size || checkName(s.Name) != nil || net.ParseIP(s.bindHost()) == nil:
		return nil, &StateError{file, errors.New("the file is corrupt: its values are invalid")}
	}
	if _, err := engineByName(s.Engine); err != nil {
		return nil, &StateError{file, err}
	}
	return &s, nil
}

// write replaces the state on disk atomically.
func (s *clusterState) write(dir string) error {
	b, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.WriteNoFollow(stateFile(dir), append(b, '\n'))
}

// superDigest converts USER:PASSWORD to the digest identity USER:HASH. It returns "" for empty credentials.
func superDigest(credentials string) string {
	if credentials == "" {
		return ""
	}
	user, password, _ := strings.Cut(credentials, ":")
	return ops.DigestID(user, password)
}

// checkCompatible returns an error if spec conflicts with an immutable setting of the existing cluster.
func (s *clusterState) checkCompatible(spec Spec) error {
	isSameSeed := s.Seeded && spec.SeedID != "" && (spec.SeedID == s.SeedID || slices.Contains(spec.OtherSeedIDs, s.SeedID))

	var difference string
	switch {
	case spec.Seed != nil && !isSameSeed:
		return fmt.Errorf("%w: cluster %s exists, and only a new cluster can be seeded; it has no record of this seed; %s; to load the seed, %s",
			ErrBadSpec, s.Name, omitSeed.With(s.Name), replaceCluster.With(s.Name))
	case spec.SkipACL && !s.SkipACL:
		difference = ", and enforces ACLs"
	case spec.Size != 0 && spec.Size != s.Size:
		difference = fmt.Sprintf(" with a server count of %d, not %d", s.Size, spec.Size)
	case spec.Engine != "" && spec.Engine != s.Engine:
		difference = fmt.Sprintf(" with engine %s, not %s", s.Engine, spec.Engine)
	case spec.Tick != 0 && spec.Tick != s.Tick:
		difference = " with another tick"
	case spec.TLS && !s.TLS:
		difference = " without TLS"
	case spec.Super != "" && superDigest(spec.Super) != s.SuperDigest:
		difference = " with another super user"
	default:
		return nil
	}
	return fmt.Errorf("%w: cluster %s exists%s; %s", ErrBadSpec, s.Name, difference, replaceCluster.With(s.Name))
}

// WithServer returns the name of the current user's cluster, running or not, that has a server at one of
// addrs. It returns "" if there is none. If several clusters have the same ports, it prefers the running one.
func WithServer(addrs []string) (found string, err error) {
	all, err := clusterNames()
	if err != nil {
		return "", err
	}

	for _, name := range all {
		dir, err := clusterDir(name)
		if err != nil {
			return "", err
		}
		s, err := readState(dir)
		if err != nil {
			continue // an unreadable cluster can still be found by its name
		}
		if !slices.ContainsFunc(addrs, s.hasClientAddress) {
			continue
		}

		if found == "" {
			found = name
		} else if hasSupervisor(context.Background(), dir) {
			return name, nil
		}
	}
	return found, nil
}

// clusterNames returns the names of this user's clusters by listing their directories.
func clusterNames() ([]string, error) {
	r, err := clustersDir()
	if err != nil {
		return nil, err
	}

	entries, err := os.ReadDir(r)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}

	var all []string
	for _, e := range entries {
		if e.IsDir() && checkName(e.Name()) == nil {
			all = append(all, e.Name())
		}
	}
	return all, err
}
