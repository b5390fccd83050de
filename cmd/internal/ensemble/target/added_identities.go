package target

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/data/aclparse"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/ops"
)

// Identities added with the shell's addauth command are stored in Credentials.Typed, which is also passed to
// the shell's background commands.

// Identity parses the arguments of zkCli.sh's addauth command. secret may also be @FILE, env:VAR, or "" to
// prompt for it.
func (cr *Credentials) Identity(ctx context.Context, scheme, secret string) (id ops.Auth, err error) {
	const label = "addauth"
	id = ops.Auth{Scheme: scheme, Data: []byte(secret)}
	switch {
	case scheme == "sasl", scheme == schemeKerberos:
		return id, &failure.UsageError{Reason: "cannot add " + scheme + " authentication to a session that is already open", Hint: "start the shell with --auth " + scheme}
	case scheme == "" || strings.Contains(scheme, ":"): // scheme may contain the secret, so do not echo it
		return id, &failure.UsageError{Reason: "expected the scheme and the secret as two words, as in: digest USER:PASSWORD"}
	case aclparse.IsSecretReference(secret):
		id.Data, err = cr.readSecret(ctx, label, userdir.ExpandReference(cr.Getenv, secret), scheme, "")
	case secret == "" && cr.Ask == nil && !slices.Contains(secretlessSchemes, scheme):
		return id, &failure.UsageError{Reason: "the secret is missing, and there is no terminal to prompt for it"}
	case secret == "" && !slices.Contains(secretlessSchemes, scheme):
		id.Data, err = cr.Ask(ctx, loginPrompt(scheme))
	}

	if err == nil && scheme == "digest" && (!slices.Contains(id.Data, ':') || slices.Contains(id.Data, 0)) {
		// Servers would treat such a secret as a user name.
		err = &failure.UsageError{Reason: "a digest secret must have the form USER:PASSWORD"}
	}
	return id, err
}

// secretlessSchemes are the auth schemes that need no secret, because the server derives the identity from
// the connection.
var secretlessSchemes = []string{"ip", "x509"}

// addedIdentityKey returns the key in Credentials.Typed of the nth identity added for t.
func addedIdentityKey(t *Target, n int) string { return fmt.Sprintf("added %d\n%s", n, t) }

// Add registers an identity for all later sessions with t.
func (cr *Credentials) Add(t *Target, id ops.Auth) {
	cr.Typed.Keep(addedIdentityKey(t, len(cr.addedIdentities(t))), append([]byte(id.Scheme+":"), id.Data...))
}

// ForgetAdded removes all identities that Add registered for t.
func (cr *Credentials) ForgetAdded(t *Target) {
	for n := range cr.addedIdentities(t) {
		cr.Typed.Forget(addedIdentityKey(t, n))
	}
}

func (cr *Credentials) addedIdentities(t *Target) (all []ops.Auth) {
	for cr.Typed != nil {
		kept, ok := cr.Typed.Get(addedIdentityKey(t, len(all)))
		if !ok {
			break
		}
		scheme, secret, _ := strings.Cut(string(kept), ":")
		all = append(all, ops.Auth{Scheme: scheme, Data: []byte(secret)})
	}
	return all
}
