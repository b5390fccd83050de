package javaconf

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// Login is a client's SASL login: by password, by Kerberos, or none.
type Login struct {
	User, Password string // for DIGEST-MD5

	UseCache                 bool   // use the Kerberos ticket cache, in preference to the keytab
	Cache, Keytab, Principal string // "" if they are not set

	// The remaining fields also apply to a Kerberos login that does not come from a JAAS file.
	Service, ServerRealm string // Service is a name or a whole principal
	Canonicalize         *bool
	Krb5Conf             string
}

// IsKerberos reports whether the client logs in with Kerberos.
func (l Login) IsKerberos() bool { return l.UseCache || l.Keytab != "" }

// Login returns the login that the client's section of the JAAS file describes.
func (c *Client) Login() (Login, error) {
	login := Login{
		Service:     c.firstSet("server.principal", "sasl.client.username").Value,
		ServerRealm: c.byName["server.realm"].Value,
		Krb5Conf:    c.byName["java.security.krb5.conf"].Value,
	}
	if s, found := c.byName["sasl.client.canonicalize.hostname"]; found {
		on, err := s.boolean()
		if err != nil {
			return login, err
		}
		login.Canonicalize = &on
	}

	if on, err := c.boolean("sasl.client", true); err != nil || !on {
		if err == nil && len(c.loader.jaas) > 0 {
			c.warn(c.byName["sasl.client"], "this setting disables the login of %s", c.loader.jaas[0].name)
		}
		return login, err
	}

	file, found, err := c.clientSection()
	if found == nil {
		return login, err
	}
	if len(found.modules) != 1 {
		return login, withFileName(file, errorAt(found.line, "the section has %d login modules: expected one", len(found.modules)))
	}
	err = c.applyModule(file, found.modules[0], &login)
	return login, withFileName(file, err)
}

// clientSection returns the JAAS file name and the client's section in it. The section is nil if there is none.
func (c *Client) clientSection() (string, *section, error) {
	files, err := c.jaasFiles()
	if err != nil {
		return "", nil, err
	}

	chosen := c.firstSet("sasl.clientconfig")
	name := cmp.Or(chosen.Value, "Client")
	for _, f := range slices.Backward(files) {
		if found, err := findSection(f.sections, name); found != nil || err != nil {
			return f.name, found, withFileName(f.name, err)
		}
	}

	if len(files) == 0 {
		if chosen.Value != "" {
			return "", nil, chosen.errorf("no JAAS file is specified: set %s", keyJAAS)
		}
		return "", nil, nil
	}

	missing := &Error{File: files[len(files)-1].name, Reason: fmt.Sprintf("the JAAS file has no section %.60s", name)}
	if chosen.Value != "" || len(c.loader.jaas) > 0 {
		missing.Reason += "; " + zookeeperPrefix + "sasl.clientconfig names the section"
		return "", nil, missing
	}

	// Only warn, because Kafka's tools are often given a JAAS file that has no section for ZooKeeper.
	c.Warnings = append(c.Warnings, missing.Error()+", so the client does not log in, as in Java")
	return "", nil, nil
}

func (c *Client) jaasFiles() ([]jaasFile, error) {
	s := c.firstSet(keyJAAS)
	if len(c.loader.jaas) > 0 || s.Value == "" {
		return c.loader.jaas, nil
	}

	file, err := JAASFile(s.Value)
	if err != nil {
		return nil, s.errorf("%v", err)
	}
	text, err := c.loader.readFile(file, s)
	if err != nil {
		return nil, err
	}

	sections, err := parseJAAS(text)
	return []jaasFile{{file, sections}}, withFileName(file, err)
}

// moduleOptions holds a login module's options by name.
type moduleOptions map[string]Setting

// applyModule applies a JAAS login module's options to login.
func (c *Client) applyModule(file string, m module, login *Login) error {
	known := []string{"debug", "serviceName"} // ZooKeeper reads neither
	var read func(line int, o moduleOptions, login *Login) error
	switch {
	case m.isPasswordBased():
		known = append(known, "username", "password")
		read = c.applyPasswordModule
	case m.class == "com.sun.security.auth.module.Krb5LoginModule":
		known = append(known, "useKeyTab", "keyTab", "principal", "useTicketCache", "ticketCache", "isInitiator",
			// The rest can be ignored: zooctl never prompts, and rereads its files for each login.
			"storeKey", "doNotPrompt", "renewTGT", "renewTicket", "refreshKrb5Config", "client", "storePass", "clearPass", "useFirstPass", "tryFirstPass")
		read = c.applyKerberosModule
	default:
		return errorAt(m.line, "%.100s is not supported: expected DigestLoginModule, PlainLoginModule or Sun's Krb5LoginModule", m.class)
	}

	expanded, err := m.expand(c.loader.systemProperties())
	if err != nil {
		return err
	}

	o := make(moduleOptions)
	for _, p := range expanded {
		o[p.Key] = Setting{Property: p, File: file}
		// Tolerate user_NAME options that were copied from the server's section.
		isUser := m.isPasswordBased() && strings.HasPrefix(p.Key, userPrefix)
		if !isUser && !slices.Contains(known, p.Key) {
			return o[p.Key].errorf("not a known option of this module: correct or remove it")
		}
	}

	return read(m.line, o, login)
}

func (c *Client) applyPasswordModule(line int, o moduleOptions, login *Login) error {
	fips, err := c.boolean("fips-mode", false)
	if err != nil {
		return err
	}

	login.User = o["username"].Value
	login.Password = o["password"].Value
	switch _, hasPassword := o["password"]; {
	case fips:
		return c.byName["fips-mode"].errorf("this setting disables DIGEST-MD5, which the JAAS file requires: set it to false, or use Kerberos")
	case login.User == "" || !hasPassword:
		return errorAt(line, "the module needs the options username and password")
	case strings.Contains(login.User, ":"):
		return o["username"].errorf("a user name that contains a colon is not supported")
	}
	return nil
}

func (o moduleOptions) boolean(name string, fallback bool) (bool, error) {
	if s, found := o[name]; found {
		return s.boolean()
	}
	return fallback, nil
}

func (c *Client) applyKerberosModule(line int, o moduleOptions, login *Login) error {
	useKeytab, err1 := o.boolean("useKeyTab", false)
	useCache, err2 := o.boolean("useTicketCache", false)
	initiates, err3 := o.boolean("isInitiator", true)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return err
	}

	keytab := o["keyTab"]
	switch realm := c.firstSet("java.security.krb5.realm", "java.security.krb5.kdc"); {
	case realm.Value != "":
		return realm.errorf("not supported: put the realm and its KDC into a krb5.conf, and name that with java.security.krb5.conf")
	case !initiates:
		return o["isInitiator"].errorf("must be true for a client")
	case !useKeytab && !useCache:
		return errorAt(line, "an interactive password login is not supported: set useKeyTab=true, or run kinit and set useTicketCache=true")
	case useKeytab && keytab.Value == "":
		return o["useKeyTab"].errorf("the option keyTab is missing")
	case !useCache && o["ticketCache"].Value != "":
		return o["ticketCache"].errorf("this option requires useTicketCache=true")
	case useKeytab:
		login.Keytab = withoutFileScheme(keytab.Value)
	case keytab.Value != "":
		c.warn(keytab, "no effect without useKeyTab=true, as in Java")
	}

	login.UseCache = useCache
	login.Cache = withoutFileScheme(o["ticketCache"].Value)
	login.Principal = cmp.Or(c.firstSet("sun.security.krb5.principal").Value, o["principal"].Value)
	return nil
}

func withoutFileScheme(name string) string {
	if scheme, rest, _ := strings.Cut(name, ":"); strings.EqualFold(scheme, "file") && rest != "" {
		return rest
	}
	return name
}
