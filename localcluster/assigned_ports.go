package localcluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// assignedPorts maps the client ports of this user's clusters, running or not, to the cluster names. It skips
// the cluster whose directory is except.
func assignedPorts(except string) map[int]string {
	clusterByPort := map[int]string{}
	all, _ := clusterNames() // without a state directory there are no clusters
	for _, name := range all {
		dir, err := clusterDir(name)
		if err != nil || dir == except {
			continue
		}
		if s, err := readState(dir); err == nil {
			for _, port := range slices.Concat(s.Ports, s.SecurePorts) {
				clusterByPort[port] = name
			}
		}
	}
	return clusterByPort
}

// portsToAvoid returns the client ports of all clusters except the cluster in dir. That cluster must not use
// them even if they are free, because a stopped cluster needs its ports in order to restart.
func portsToAvoid(dir string) []int { return slices.Collect(maps.Keys(assignedPorts(dir))) }

// withPortOwner annotates an ErrPortInUse error with the name of another cluster that is assigned one of the
// wanted ports.
func withPortOwner(err error, dir string, wanted []int) error {
	if !errors.Is(err, ErrPortInUse) {
		return err
	}
	clusterByPort := assignedPorts(dir)
	for _, port := range wanted {
		if name, ok := clusterByPort[port]; ok {
			return fmt.Errorf("%w; cluster %s has port %d too", err, name, port)
		}
	}
	return err
}

// withAddresses returns a copy of the state with the ports and listen address from spec, and reports whether
// they changed.
func (s *clusterState) withAddresses(spec Spec) (next clusterState, moved bool, err error) {
	next = *s
	if spec.Listen != "" {
		if next.Listen, err = parseListen(spec.Listen); err != nil {
			return next, false, err
		}
	}

	if spec.Ports != nil {
		if err := checkPorts(spec.Ports, s.Size); err != nil {
			return next, false, err
		}
		next.Ports = spec.Ports
	}

	return next, next.Listen != s.Listen || !slices.Equal(next.Ports, s.Ports), nil
}
