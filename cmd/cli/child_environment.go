package cli

import (
	"os"
	"slices"
	"strconv"
	"strings"
)

// childEnvironment returns the environment for a child that works on t. It passes references to secrets, never
// their values, and omits variables that hold a secret only for this command line.
func (a *App) childEnvironment(t *Target) []string {
	env := os.Environ()
	set := func(name, value string) {
		env = slices.DeleteFunc(env, func(v string) bool { return strings.HasPrefix(v, name+"=") })
		if value != "" {
			env = append(env, name+"="+value)
		}
	}
	set("ZOOCTL_SERVERS", t.String())
	for _, guard := range a.GuardEnvironment(t) {
		name, value, _ := strings.Cut(guard, "=")
		set(name, value)
	}
	if !slices.Equal(t.auth, splitIdentities(a.Shell.Getenv("ZOOCTL_AUTH"))) {
		var files []string
		for _, value := range t.auth {
			_, where, _ := strings.Cut(value, ":")
			if name, ok := strings.CutPrefix(where, "env:"); ok {
				set(name, "")
			} else if where != "" {
				files = append(files, value)
			}
		}
		set("ZOOCTL_AUTH", strings.Join(files, ","))
	}
	set("ZOOCTL_DEFAULT_ACL", t.defaultACL)
	if t.maxBuffer > 0 {
		set("ZOOCTL_MAXBUFFER", strconv.Itoa(t.maxBuffer))
	}
	if UsesTLS(t.tls) || t.tls.On != nil {
		set("ZOOCTL_TLS", strconv.FormatBool(UsesTLS(t.tls)))
		set("ZOOCTL_TLS_CA", t.tls.CA)
		set("ZOOCTL_TLS_CERT", t.tls.Cert)
		set("ZOOCTL_TLS_KEY", t.tls.Key)
		set("ZOOCTL_TLS_PASSWORD", t.tls.Password)
		set("ZOOCTL_TLS_NAME", t.tls.Name)
	}
	return env
}
