package zoocfg

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/auth/javaconf"
)

// readReferencedFiles reads the other files that make up the configuration.
func (p *parser) readReferencedFiles() error {
	for _, step := range []func() error{p.readDynamicFile, p.readServerID, p.readSASLUsers} {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// readDynamicFile reads the members from the dynamic configuration file.
func (p *parser) readDynamicFile() error {
	name := p.cfg.DynamicFile
	if name == "" {
		return nil
	}

	content, err := p.in.Read(name)
	if err != nil {
		return p.errorAtKey("dynamicConfigFile", err)
	}
	props, err := Properties(content)
	if err != nil {
		return &Error{File: name, Line: lineOf(err), Reason: reasonOf(err)}
	}

	for _, prop := range lastOccurrences(props) {
		if !isMembershipKey(prop.Key) {
			return &Error{File: name, Line: prop.Line, Reason: prop.Key + " is not allowed in a dynamic configuration"}
		}
		p.memberLines = append(p.memberLines, prop)
	}
	p.membersFile = name
	return nil
}

func lineOf(err error) int {
	if bad, ok := errors.AsType[*Error](err); ok {
		return bad.Line
	}
	return 0
}

func reasonOf(err error) string {
	if bad, ok := errors.AsType[*Error](err); ok {
		return bad.Reason
	}
	return err.Error()
}

// readServerID sets the server ID from Input.ID or, if that is 0, from the myid file. A missing file is not
// an error here, because a standalone server does not need one.
func (p *parser) readServerID() error {
	p.cfg.ID = p.in.ID
	if p.cfg.ID != 0 {
		return nil
	}

	name := filepath.Join(p.cfg.DataDir, "myid")
	content, err := p.in.Read(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	line, _, _ := strings.Cut(content, "\n")
	id, err := strconv.Atoi(strings.TrimSuffix(line, "\r"))
	if err != nil || id < 1 || id > MaxID {
		return &Error{File: name, Line: 1, Reason: fmt.Sprintf("%.40q: %v", line, errServerID)}
	}
	p.cfg.ID = id
	return nil
}

// defaultJAASSection is the JAAS section that a server reads unless sasl.serverconfig is set.
const defaultJAASSection = "Server"

// readSASLUsers reads the names and passwords of SASL users from the JAAS file, if one is configured.
func (p *parser) readSASLUsers() error {
	if p.jaasFile == "" {
		return nil
	}
	content, err := p.in.Read(p.jaasFile)
	if err != nil {
		return &Error{File: "-Djava.security.auth.login.config", Reason: err.Error()}
	}

	system := make(map[string]string)
	for _, flag := range p.in.Flags {
		system[flag.Key] = flag.Value
	}
	p.cfg.SASLUsers, err = javaconf.Users(content, p.jaasSection, system)
	if err = convertError(err); err != nil {
		return &Error{File: p.jaasFile, Line: lineOf(err), Reason: reasonOf(err)}
	}

	missing := fmt.Sprintf("the JAAS file has no section %s", p.jaasSection)
	switch found := p.cfg.SASLUsers != nil; {
	case found && p.fips:
		return p.errorAtKey("fips-mode", errors.New("fips-mode=true forbids DIGEST-MD5, which the JAAS file requires: set fips-mode to false"))
	case !found && p.jaasSection != defaultJAASSection:
		return &Error{File: p.jaasFile, Reason: missing + ", which sasl.serverconfig names"}
	case !found:
		p.warnings = append(p.warnings, Warning{File: p.jaasFile, Text: missing + ", so SASL is off, as in Apache ZooKeeper"})
	}
	return nil
}
