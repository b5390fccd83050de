package target

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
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
	old.Servers = ""
	if e.Cluster != "" {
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

// overridesFile is in a cluster's directory, so it is deleted with the cluster. Each line has the calling shell's
// Unix session and PID, and the names from [OverrideMarkers].
const overridesFile = "overrides"

// RecordOverrides stores the markers for the text output of 'cluster env'. They cannot be printed, because scripts
// parse that output. An empty list cancels the calling shell's earlier records.
func RecordOverrides(c *localcluster.Cluster, markers []string) {
	if len(markers) == 0 && len(sessionRecords(c)) == 0 {
		return
	}
	name := filepath.Join(c.Folder(), overridesFile)
	defer userdir.ReturnToSudoUser(name)()
	// If the markers cannot be recorded, the conflict is reported.
	if file, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600); err == nil {
		fmt.Fprintln(file, input.SessionLeader(), os.Getppid(), strings.Join(markers, " "))
		_ = file.Close()
	}
}

// sessionRecords returns the PID and the markers of each record from this Unix session. Windows has no such
// sessions, so all records count there.
func sessionRecords(c *localcluster.Cluster) (records [][]string) {
	text, _ := os.ReadFile(filepath.Join(c.Folder(), overridesFile))
	session := strconv.Itoa(input.SessionLeader())
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 1 && (fields[0] == session || runtime.GOOS == "windows") {
			records = append(records, fields[1:])
		}
	}
	return records
}

// isRecorded reports whether 'cluster env' has overridden v. Records of other shells in this Unix session count,
// because this process may have inherited their variables. They stop counting when this process's shell runs
// 'cluster env' without v.
func (r *Resolver) isRecorded(v ensembleVariable) bool {
	c := r.localCluster(Ensemble{Servers: r.Getenv("ZOOCTL_SERVERS")})
	if c == nil {
		return false
	}
	ownShells := []string{strconv.Itoa(os.Getppid()), strconv.Itoa(input.SessionLeader())}
	for _, record := range slices.Backward(sessionRecords(c)) {
		if found := slices.Contains(record[1:], v.marker()); found || slices.Contains(ownShells, record[0]) {
			return found
		}
	}
	return false
}
