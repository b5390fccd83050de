package target

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/sys/input"
	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/localcluster"
)

// isOverriddenByZooctl reports whether 'cluster env', '-o env' or a test fixture has overridden v.
func (r *Resolver) isOverriddenByZooctl(v ensembleVariable) bool {
	if _, marked := os.LookupEnv(v.marker()); marked || r.isRecorded(v) {
		return true
	}
	// '-o env' sets these three variables together. Its cluster cannot be compared with the servers once it is
	// deleted, or from another home directory.
	if servers := r.Getenv("ZOOCTL_SERVERS"); v.ensemble.Cluster != "" && servers == r.Getenv("ZOOKEEPER_SERVERS") {
		_, err := localcluster.Open(v.value)
		return err != nil
	}
	return false
}

// OverrideMarkers returns the names of the empty environment variables to export together with the variables for
// e. Each marker records that zooctl has overridden one of the user's values, so that the value is no conflict.
//
// Clearing the user's variable instead would send a script to the wrong ensemble once it unsets ZOOCTL_SERVERS.
func OverrideMarkers(getenv func(string) string, e Ensemble) (names []string) {
	r, old := Resolver{Getenv: getenv}, readEnsembleEnv(getenv)
	if old.Servers = ""; e.Cluster != "" {
		old.Cluster = ""
	}
	for _, v := range old.variables() {
		if !r.sameServers(e, v.ensemble) {
			names = append(names, v.marker())
		}
	}
	return names
}

var escapedInMarker = lazyregexp.New(`[^a-zA-Z0-9]`)

// marker returns a valid variable name that differs for each value, even for prod-eu and prod.eu.
func (v ensembleVariable) marker() string {
	return v.name + "_OVERRIDDEN_" + escapedInMarker().ReplaceAllStringFunc(v.value, func(c string) string { return fmt.Sprintf("_%X", c) })
}

// overridesFile is in the state directory. Each line has the calling shell's PID, a connection string, and the
// names from [OverrideMarkers], which identify the overridden variables and their values.
const overridesFile = "overrides"

// RecordOverrides stores the markers for the text output of 'cluster env'. They cannot be printed, because scripts
// parse that output.
func RecordOverrides(getenv func(string) string, servers string) {
	name := filepath.Join(userdir.State(getenv), overridesFile)
	markers := OverrideMarkers(getenv, Ensemble{Servers: servers})
	flags := os.O_WRONLY | os.O_APPEND
	if len(markers) > 0 { // most users never need the file
		flags |= os.O_CREATE
	}
	defer userdir.ReturnToSudoUser(name)()
	if file, err := os.OpenFile(name, flags, 0o600); err == nil { // after a failure, the conflict is reported
		fmt.Fprintln(file, os.Getppid(), servers, strings.Join(markers, " "))
		_ = file.Close()
	}
}

// isRecorded reports whether 'cluster env' has overridden v. Records of other shells count, because this process
// may have inherited their variables. They stop counting when this process's shell runs 'cluster env' without v.
func (r *Resolver) isRecorded(v ensembleVariable) bool {
	text, _ := os.ReadFile(filepath.Join(r.dirs().State, overridesFile))
	ownShells := []string{strconv.Itoa(os.Getppid()), strconv.Itoa(input.SessionLeader())}
	servers, _, _ := strings.Cut(r.Getenv("ZOOCTL_SERVERS"), "/") // the user may have added a chroot
	marker := v.marker()
	for _, line := range slices.Backward(strings.Split(string(text), "\n")) {
		switch fields := strings.Fields(line); {
		case len(fields) < 2 || fields[1] != servers:
		case slices.Contains(fields[2:], marker):
			return true
		case slices.Contains(ownShells, fields[0]):
			return false
		}
	}
	return false
}
