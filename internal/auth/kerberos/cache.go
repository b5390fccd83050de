package kerberos

import (
	"cmp"
	"context"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/types"
)

// credential is a Kerberos ticket together with its principals, session key and expiry time.
type credential struct {
	Client, Service principal
	Key             types.EncryptionKey
	End             time.Time
	Ticket          []byte
}

// cache is the content of a ticket cache.
type cache struct {
	name        string // for messages
	client      principal
	credentials []credential
}

// cacheCollection is a Kerberos cache collection (DIR, KEYRING or KCM): a user's ticket caches, one per
// principal.
type cacheCollection interface {
	// primary returns the name of the cache that kinit or kswitch has chosen.
	primary() (string, error)
	names() []string
	read(name string) (*cache, error)
}

// defaultCache returns the name of the ticket cache to use if KRB5CCNAME is not set.
func (p profile) defaultCache() string {
	return p.pathSetting("default_ccache_name", "/tmp/krb5cc_%{uid}")
}

// pathSetting returns a [libdefaults] setting, or fallback if it is not set, with MIT's parameters such as %{uid}
// expanded.
func (p profile) pathSetting(setting, fallback string) string {
	uid := strconv.Itoa(os.Getuid())
	return strings.NewReplacer(
		"%{uid}", uid, "%{USERID}", uid, "%{euid}", strconv.Itoa(os.Geteuid()), "%{TEMP}", os.TempDir(),
		"%{username}", cmp.Or(os.Getenv("USER"), os.Getenv("LOGNAME")), "%{null}", "",
	).Replace(slices.Concat(p.values("libdefaults", setting), []string{fallback})[0])
}

// loadCache reads client's ticket cache. A zero client matches any principal. name has the syntax of
// KRB5CCNAME.
func (p profile) loadCache(ctx context.Context, name string, client principal) (c *cache, err error) {
	switch kind, rest := splitCacheName(name); {
	case kind == "FILE":
		c, err = readCache(rest)
	case kind == "DIR" && strings.HasPrefix(rest, ":"):
		c, err = readCache(rest[1:])
	case kind == "DIR":
		c, err = chooseCache(cacheDir(rest), "", client)
	case kind == "KEYRING":
		c, err = loadKeyring(rest, client)
	case kind == "KCM":
		c, err = loadKCM(ctx, p.pathSetting("kcm_socket", kcmSocket), rest, client)
	default:
		err = unsupportedCacheError(kind)
	}

	if err == nil && !client.matches(c.client) {
		return nil, loginErrorf("the ticket cache %s belongs to %s; run %s %s", c.name, c.client, kinitCommand(runtime.GOOS, c.name), client)
	}
	return c, err
}

func unsupportedCacheError(kind string) *Error {
	return loginErrorf("ticket caches of type %s are not supported here; export KRB5CCNAME=FILE:/tmp/krb5cc_%d and run kinit again, or use a keytab", kind, os.Getuid())
}

// chooseCache reads the named cache from a collection. If name is empty, it reads client's cache, falling
// back to the primary cache.
func chooseCache(all cacheCollection, name string, client principal) (*cache, error) {
	if name != "" {
		return all.read(name)
	}

	name, err := all.primary()
	if err != nil {
		return nil, err
	}
	primary, err := all.read(name)
	if client.Name == "" || (err == nil && client.matches(primary.client)) {
		return primary, err
	}

	for _, name := range all.names() {
		if c, err := all.read(name); err == nil && client.matches(c.client) {
			return c, nil
		}
	}
	return primary, err
}

// kinitCommand returns the command to suggest for filling a cache. On macOS it needs -c, because the default cache
// type there (API) can be read only by system libraries.
func kinitCommand(system, cache string) string {
	if system == "darwin" {
		return "kinit -c " + cache
	}
	return "kinit"
}

func missingCacheError(name string) *Error {
	return loginErrorf("there is no ticket cache %s; run %s, or use a keytab with --auth kerberos:@KEYTAB", name, kinitCommand(runtime.GOOS, name))
}

func damagedCacheError(name string) *Error {
	return loginErrorf("%s is truncated or is not a ticket cache; run %s", name, kinitCommand(runtime.GOOS, name))
}

func unreadableCacheError(name string, err error) *Error {
	return loginErrorf("cannot read the ticket cache %s: %v; specify another with --kerberos-cache", name, err)
}

// find returns the client's latest-expiring ticket for a service.
func (c *cache) find(service principal) (best credential, found bool) {
	for _, cred := range c.credentials {
		if cred.Client == c.client && cred.Service == service && (!found || cred.End.After(best.End)) {
			best, found = cred, true
		}
	}
	return best, found
}

// serviceTicket returns a valid ticket for a service that another program has cached.
func (c *cache) serviceTicket(service principal) (credential, bool) {
	// MIT stores tickets under the requested name, which may lack a realm.
	for _, name := range []principal{service, {Name: service.Name}} {
		if saved, found := c.find(name); found && time.Now().Before(saved.End) && isAES(saved.Key.KeyType) {
			return saved, true
		}
	}
	return credential{}, false
}

// hasService reports whether there is a ticket for a service on any host.
func (c *cache) hasService(name string) bool {
	name, _, _ = strings.Cut(name, "/")
	return slices.ContainsFunc(c.credentials, func(cred credential) bool {
		other, _, _ := strings.Cut(cred.Service.Name, "/")
		return other == name
	})
}

// tgt returns the cache's ticket-granting ticket, or an error if it is missing or expired.
func (c *cache) tgt() (credential, error) {
	tgt, found := c.find(tgsPrincipal(c.client.Realm, c.client.Realm))
	switch remedy := kinitCommand(runtime.GOOS, c.name); {
	case !found:
		return tgt, loginErrorf("the ticket cache %s has no ticket-granting ticket of %s; run %s", c.name, c.client, remedy)
	case time.Now().After(tgt.End):
		return tgt, loginErrorf("the ticket of %s in %s expired at %s; run %s", c.client, c.name, tgt.End.Format(time.RFC3339), remedy)
	}
	return tgt, nil
}
