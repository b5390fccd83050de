package target

import (
	"context"
	"errors"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/cmd/internal/data/aclparse"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/digest"
	"github.com/zooctl/zooctl/ops"
)

// parentACL is the value of --default-acl that gives each new znode the ACL of its parent.
const parentACL = "parent"

// parseDefaultACL parses the entries of --default-acl. Password references in digest entries are not
// resolved, but their file names are made absolute. Errors do not echo the text, which may contain a
// password.
func parseDefaultACL(text string) ([]wire.ACL, error) {
	if text == "" || text == parentACL {
		return nil, nil
	}

	var entries []wire.ACL
	for _, part := range aclparse.Split(text) {
		e, err := parseDefaultEntry(part)
		if err != nil {
			return nil, &failure.Failure{Op: "--default-acl", Err: &failure.UsageError{Reason: err.Error()}}
		}
		entries = append(entries, e)
	}

	if err := aclparse.CheckGrants(entries); err != nil {
		return nil, &failure.Failure{Op: "--default-acl", Err: &failure.UsageError{Reason: err.Error()}}
	}
	return entries, nil
}

func parseDefaultEntry(text string) (wire.ACL, error) {
	e, err := aclparse.Parse(text)
	user, secret, _ := strings.Cut(e.ID, ":")
	switch {
	case e.Scheme == "digest" && (err != nil || secret == ""): // a service cannot prompt for the password
		return e, errors.New("expected digest:USER:HASH, digest:USER:@FILE or digest:USER:env:VAR; plain-text passwords are not accepted")
	// Servers ignore an auth entry's ID, so mistyped permissions would grant everything.
	case err != nil, aclparse.AuthID(text) != "":
		return e, errors.New("expected \"parent\" or a list of SCHEME:ID:PERMISSIONS entries, such as auth::cdrwa,world:anyone:r")
	case e.Scheme != "digest" || digest.IsHash(secret):
		return e, nil
	}

	secret, err = absoluteReference(secret)
	e.ID = user + ":" + secret
	return e, err
}

// PortableACL validates a --default-acl value and makes its password file names absolute, so that the value
// works from any working directory.
func PortableACL(text string) (string, error) {
	entries, err := parseDefaultACL(text)
	if len(entries) == 0 {
		return text, err
	}
	parts := make([]string, len(entries))
	for i, e := range entries {
		parts[i] = ops.FormatACL(e)
	}
	return strings.Join(parts, ","), nil
}

// configureACL parses a --default-acl value, hashes the passwords that it refers to, and stores the result in
// c.
func (cr *Credentials) configureACL(ctx context.Context, text string, c *ops.Config) error {
	entries, err := parseDefaultACL(text)
	if err != nil {
		return err
	}

	passwords := func(user, ref string) (string, error) { return cr.Password(ctx, user, ref) }
	for i, e := range entries {
		if warning := aclparse.TypoWarning(e, aclparse.Split(text)[i]); warning != "" {
			cr.Notice("--default-acl: " + warning)
		}
		if entries[i], err = aclparse.HashPassword(e, passwords); err != nil {
			return err
		}
	}

	c.DefaultACL = entries
	c.ParentACL = text == parentACL

	var warned sync.Map // warn only once, since a service keeps creating znodes across sessions
	c.OnMessage = func(line string) {
		if _, repeated := warned.LoadOrStore(line, true); !repeated {
			cr.Notice(line)
		}
	}
	return nil
}
