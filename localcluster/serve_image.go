package localcluster

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/localcluster/server/zoocfg"
)

// inServerImage reports whether this process runs in the server image, whose Containerfile sets the variable.
// That image replaces the official and Bitnami images of ZooKeeper, which ZOO_* variables configure.
func inServerImage() bool { return os.Getenv("ZOOCTL_SERVER_IMAGE") == "1" }

// parseConfig parses zoo.cfg. In the server image, a variable can replace the myid file of an ensemble member.
// A standalone server ignores that variable, so its data remains usable when the variable changes.
func parseConfig(in zoocfg.Input) (*zoocfg.Config, []zoocfg.Warning, error) {
	zoo, warnings, err := zoocfg.Parse(in)
	if err == nil || in.ID != 0 || !inServerImage() {
		return zoo, warnings, err
	}
	in.ID, _ = strconv.Atoi(cmp.Or(os.Getenv("ZOO_MY_ID"), os.Getenv("ZOO_SERVER_ID"))) // without a number, the error repeats
	return zoocfg.Parse(in)
}

// checkImageVariables returns an error if a ZOO_* variable asks for an ensemble, a port or authentication that
// zoo.cfg does not provide. Without this check, the compose file of an ensemble would start independent servers
// that all look healthy. Messages omit the values, which may contain passwords.
func (s *serverRunner) checkImageVariables() error {
	var unmet, ignored []string
	for _, entry := range slices.Sorted(slices.Values(os.Environ())) {
		name, value, _ := strings.Cut(entry, "=")
		if !strings.HasPrefix(name, "ZOO_") || value == "" || name == "ZOO_MY_ID" || name == "ZOO_SERVER_ID" {
			continue
		}
		if request := unmetRequest(s.zooCfg, name, strings.Trim(value, `"' `)); request != "" {
			unmet = append(unmet, name+" asks for "+request)
		}
		ignored = append(ignored, name)
	}
	if len(unmet) > 0 {
		return fmt.Errorf("%w: %s, which %s does not provide; this image does not apply ZOO_* variables, so remove them or mount a matching zoo.cfg",
			ErrConfig, strings.Join(unmet, ", and "), s.configPath)
	}
	if len(ignored) > 0 {
		s.logf("ignoring %s: this image takes its settings from %s", strings.Join(ignored, ", "), s.configPath)
	}
	return nil
}

// unmetRequest describes what a variable asks for and zoo lacks. It returns "" if nothing is missing.
func unmetRequest(zoo *zoocfg.Config, name, value string) string {
	enabled := slices.Contains([]string{"yes", "true", "1"}, strings.ToLower(value))
	switch {
	case name == "ZOO_SERVERS":
		return unmetServers(zoo, value)
	case name == "ZOO_CFG_EXTRA":
		return unmetSettings(zoo, value)
	case name == "ZOO_PORT", name == "ZOO_PORT_NUMBER":
		return unmetPort(zoo.Client, value)
	case name == "ZOO_ADMIN_SERVER_PORT_NUMBER" && !slices.Contains([]string{"no", "false"}, os.Getenv("ZOO_ENABLE_ADMIN_SERVER")):
		return unmetPort(&zoo.Admin.Address, value)
	case name == "ZOO_TLS_PORT_NUMBER" && zoo.Secure != nil:
		return unmetPort(zoo.Secure, value)
	case name == "ZOO_PROMETHEUS_METRICS_PORT_NUMBER" && zoo.Metrics != nil:
		return unmetPort(zoo.Metrics, value)
	case !enabled:
	case name == "ZOO_TLS_CLIENT_ENABLE" && zoo.Secure == nil:
		return "a TLS port"
	case name == "ZOO_ENABLE_PROMETHEUS_METRICS" && zoo.Metrics == nil:
		return "a metrics port"
	case name == "ZOO_ENABLE_AUTH" && len(zoo.SASLUsers) == 0:
		return "SASL users (a JAAS file in JVMFLAGS)"
	case name == "ZOO_ENABLE_QUORUM_AUTH", name == "ZOO_TLS_QUORUM_ENABLE":
		return "SASL or TLS between servers"
	}
	return ""
}

// unmetPort compares a listener, which may be nil, with a requested port. Only a number is a request, because
// Kubernetes sets ZOO_PORT to a URL if a Service is named zoo.
func unmetPort(listener *zoocfg.Address, value string) string {
	if port, err := strconv.Atoi(value); err == nil && (listener == nil || listener.Port != port) {
		return "port " + value
	}
	return ""
}

// memberClientPort matches the ";PORT" or ";HOST:PORT" that ends a member in ZOO_SERVERS.
var memberClientPort = lazyregexp.New(`;(?:\[[^]]*\]:|[\w.-]*:)?(\d+)(?:[\s,;]|$)`)

// unmetServers checks ZOO_SERVERS, in which white space, commas or semicolons separate the members.
func unmetServers(zoo *zoocfg.Config, value string) string {
	members := strings.Fields(strings.NewReplacer(",", " ", ";", " ").Replace(memberClientPort().ReplaceAllString(value, " ")))
	if len(members) > max(len(zoo.Members), 1) {
		return fmt.Sprintf("an ensemble of %d servers", len(members))
	}
	if port := memberClientPort().FindStringSubmatch(value); port != nil && len(members) == 1 {
		return unmetPort(zoo.Client, port[1])
	}
	return ""
}

// essentialKey matches the zoo.cfg keys that configure an ensemble, a port or authentication.
var essentialKey = lazyregexp.New(`(?i)^dynamicConfigFile$|port$|^metricsProvider\.className$|auth|sasl|^ssl|^superUser`)

// unmetSettings checks ZOO_CFG_EXTRA, in which white space separates lines of zoo.cfg.
func unmetSettings(zoo *zoocfg.Config, value string) string {
	provided, _ := zoocfg.Properties(zoo.Text) // the text has been parsed before
	provided = append(provided, zoocfg.Property{Key: "admin.serverPort", Value: strconv.Itoa(zoo.Admin.Address.Port)})
	var members []string
	for line := range strings.FieldsSeq(value) {
		key, want, isSetting := strings.Cut(line, "=")
		same := func(p zoocfg.Property) bool { return p.Key == key && strings.TrimSpace(p.Value) == want }
		if strings.HasPrefix(key, "server.") {
			members = append(members, line)
		} else if isSetting && want != "false" && essentialKey().MatchString(key) && !slices.ContainsFunc(provided, same) {
			return "a value of " + key
		}
	}
	return unmetServers(zoo, strings.Join(members, " "))
}
