package localcluster

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/server/zoocfg"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// inServerImage reports whether this process runs in the server image, whose Containerfile sets the variable.
// That image replaces the official, Bitnami and Confluent images of ZooKeeper.
func inServerImage() bool { return os.Getenv("ZOOCTL_SERVER_IMAGE") == "1" }

// parseConfig parses zoo.cfg. In the server image, a variable can replace the myid file of an ensemble member.
// A standalone server ignores that variable, so its data remains usable when the variable changes.
func parseConfig(in zoocfg.Input) (*zoocfg.Config, []zoocfg.Warning, error) {
	zoo, warnings, err := zoocfg.Parse(in)
	if err == nil || in.ID != 0 || !inServerImage() {
		return zoo, warnings, err
	}

	// If the variables hold no number, the second Parse repeats the error.
	in.ID, _ = strconv.Atoi(cmp.Or(os.Getenv("ZOO_MY_ID"), os.Getenv("ZOO_SERVER_ID"), os.Getenv("ZOOKEEPER_SERVER_ID")))
	return zoocfg.Parse(in)
}

// defaultImageConfig is the zoo.cfg that the server image contains.
const defaultImageConfig = `# The default configuration of zooctl's server image.
dataDir=/data
clientPort=2181
clientPortAddress=0.0.0.0
tickTime=2000
maxClientCnxns=0
4lw.commands.whitelist=*
`

// The variables that set the client port of Confluent's and Bitnami's images.
const (
	confluentPort       = "ZOOKEEPER_CLIENT_PORT"
	bitnamiPortOverride = "ZOO_CFG_clientPort" // takes precedence over bitnamiPort
	bitnamiPort         = "ZOO_PORT_NUMBER"
)

// applyImageSettings handles the volumes, files and variables that were meant for another image. Each one is
// applied, refused or logged. None is applied if the user has changed zoo.cfg.
func (s *serverRunner) applyImageSettings() error {
	defaultConfig := s.zooCfg.Text == defaultImageConfig

	// The default port stays open, because each variable is ignored by the other images, whose clients use that port.
	for _, name := range []string{confluentPort, bitnamiPortOverride, bitnamiPort} {
		port, err := strconv.ParseUint(imageVariable(name), 10, 16)
		if defaultConfig && err == nil && s.extraPort == 0 && int(port) != s.zooCfg.Client.Port && int(port) != s.zooCfg.Admin.Address.Port {
			s.extraPort = int(port)
		}
	}

	if err := s.checkImageVariables(); err != nil {
		return err
	}

	for _, file := range []string{"/opt/bitnami/zookeeper/conf/zoo.cfg", "/bitnami/zookeeper/conf/zoo.cfg", "/etc/kafka/zookeeper.properties"} {
		if _, err := os.Stat(file); err == nil && defaultConfig {
			s.logf("warning: ignoring %s: mount it at %s to apply it", file, s.configPath)
		}
	}

	mounts, _ := os.ReadFile("/proc/self/mountinfo") // without /proc, no volume is known
	s.adoptVolume(mountedDataDirs(string(mounts)), defaultConfig)
	return nil
}

// logApacheStartup logs the lines of Apache ZooKeeper that container test fixtures wait for.
func (s *serverRunner) logApacheStartup() {
	if s.cfg.Admin != nil {
		s.logf("Started AdminServer on address %s, port %d", cmp.Or(s.zooCfg.Admin.Address.Host, "0.0.0.0"), portOf(s.cfg.Admin))
	}
	if s.cfg.Client != nil {
		host := cmp.Or(s.zooCfg.Client.Host, "0.0.0.0")
		s.logf("binding to port %s/%s:%d", host, host, cmp.Or(s.extraPort, portOf(s.cfg.Client)))
	}
	if s.extraPort != 0 {
		s.logf("also serving clients on port %d", s.extraPort)
	}
}

// imageVariable returns a variable without the quotes that a compose file's list syntax leaves in it.
func imageVariable(name string) string { return strings.Trim(os.Getenv(name), `"' `) }

// isUnapplied reports whether a variable is a setting of another image that this server does not apply.
func (s *serverRunner) isUnapplied(name string) bool {
	switch name {
	case "ZOO_MY_ID", "ZOO_SERVER_ID", "ZOOKEEPER_SERVER_ID":
		return false
	case confluentPort, bitnamiPortOverride, bitnamiPort:
		port, _ := strconv.Atoi(imageVariable(name)) // 0 if it is not a number
		return port == 0 || (port != s.extraPort && (s.zooCfg.Client == nil || port != s.zooCfg.Client.Port))
	}
	return strings.HasPrefix(name, "ZOO_") || (strings.HasPrefix(name, "ZOOKEEPER_") && !serviceVariable().MatchString(name+"="+os.Getenv(name)))
}

// serviceVariable matches the NAME=VALUE pairs that Kubernetes sets for a Service, which is often named zookeeper.
var serviceVariable = lazyregexp.New(`^\w*_(?:SERVICE_(?:HOST|PORT)|PORT_\d+_TCP|PORT=tcp://)`)

// checkImageVariables returns an error if a variable asks for an ensemble, a port or authentication that
// zoo.cfg does not provide. Without this check, the compose file of an ensemble would start independent servers
// that all look healthy. Messages omit the values, which may contain passwords.
func (s *serverRunner) checkImageVariables() error {
	var unmet, ignored []string
	for _, entry := range slices.Sorted(slices.Values(os.Environ())) {
		name, value, _ := strings.Cut(entry, "=")
		if value == "" || !s.isUnapplied(name) {
			continue
		}
		if request := unmetRequest(s.zooCfg, name, imageVariable(name)); request != "" {
			unmet = append(unmet, name+" asks for "+request)
		}
		ignored = append(ignored, name)
	}

	if len(unmet) > 0 {
		return fmt.Errorf("%w: %s, which %s does not provide; this image does not apply these variables, so remove them or mount a matching zoo.cfg",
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
	case name == "ZOOKEEPER_SERVERS": // applications use the same name for a connection string
		return unmetServers(zoo, strings.Join(quorumAddress().FindAllString(value, -1), " "))
	case name == "ZOOKEEPER_SECURE_CLIENT_PORT":
		return unmetPort(zoo.Secure, value)
	case name == "ZOO_CFG_EXTRA":
		return unmetSettings(zoo, value)
	case name == "ZOO_PORT", name == bitnamiPort:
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

// quorumAddress matches HOST:PORT:PORT. It does not match inside an IPv6 address in brackets.
var quorumAddress = lazyregexp.New(`(?:^|[\s,;=])(?:\[[^]]*\]|[\w.-]+):\d+:\d+`)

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
