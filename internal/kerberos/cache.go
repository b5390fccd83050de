package kerberos

import (
	"cmp"
	"encoding/binary"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/types"
)

// credential is a ticket with what its owner knows about it.
type credential struct {
	Client, Service principal
	Key             types.EncryptionKey
	End             time.Time
	Ticket          []byte
}

// cache is the content of a ticket cache.
type cache struct {
	file        string
	client      principal
	credentials []credential
}

// defaultCache returns the name of the user's cache where KRB5CCNAME is not set.
func (p profile) defaultCache() string {
	uid := strconv.Itoa(os.Getuid())
	name := "/tmp/krb5cc_%{uid}"
	if values := p.values("libdefaults", "default_ccache_name"); len(values) > 0 {
		name = values[0]
	}
	return strings.NewReplacer(
		"%{uid}", uid, "%{USERID}", uid, "%{euid}", strconv.Itoa(os.Geteuid()), "%{TEMP}", os.TempDir(),
		"%{username}", cmp.Or(os.Getenv("USER"), os.Getenv("LOGNAME")), "%{null}", "",
	).Replace(name)
}

// loadCache reads the cache of a client, which may be unnamed. name is as in KRB5CCNAME.
func loadCache(name string, client principal) (*cache, error) {
	kind, file := splitType(name)
	switch {
	case kind == "DIR" && strings.HasPrefix(file, ":"):
		file = file[1:]
	case kind == "DIR":
		file = inCollection(file, client)
	case kind != "FILE":
		return nil, failure("ticket caches of type %s are not supported; export KRB5CCNAME=FILE:/tmp/krb5cc_%d and run kinit again, or use a keytab", kind, os.Getuid())
	}
	c, err := readCache(file)
	if err == nil && !client.matches(c.client) {
		return nil, failure("the ticket cache %s belongs to %s; run kinit %s", file, c.client, client)
	}
	return c, err
}

// inCollection returns the client's cache in a folder of caches, or else the primary one.
func inCollection(dir string, client principal) string {
	name, _ := readFile(filepath.Join(dir, "primary")) // without it, the cache has the usual name
	primary := filepath.Join(dir, filepath.Base(cmp.Or(strings.TrimSpace(string(name)), "tkt")))
	files := []string{primary}
	entries, _ := os.ReadDir(dir) // reading the primary cache reports the problem
	for _, e := range entries {
		if client.Name != "" && strings.HasPrefix(e.Name(), "tkt") {
			files = append(files, filepath.Join(dir, e.Name()))
		}
	}
	for _, file := range files {
		if c, err := readCache(file); err == nil && client.matches(c.client) {
			return file
		}
	}
	return primary
}

func readCache(file string) (*cache, error) {
	data, err := readFile(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, failure("there is no ticket cache %s; run kinit, or use a keytab with --auth kerberos:@KEYTAB", file)
	case err != nil:
		return nil, failure("cannot read the ticket cache %s: %v; name another with --kerberos-cache", file, err)
	case len(data) == 0:
		return nil, failure("the ticket cache %s is empty; run kinit", file)
	}
	c, ok := parseCache(data)
	if !ok {
		return nil, failure("%s is cut off or is no ticket cache; run kinit", file)
	}
	c.file = file
	return c, nil
}

// find returns the client's ticket for a service that lasts longest.
func (c *cache) find(service principal) (best credential, found bool) {
	for _, cred := range c.credentials {
		if cred.Client == c.client && cred.Service == service && (!found || cred.End.After(best.End)) {
			best, found = cred, true
		}
	}
	return best, found
}

// tgt returns the ticket with which the client gets others.
func (c *cache) tgt() (credential, error) {
	tgt, found := c.find(tgs(c.client.Realm, c.client.Realm))
	switch {
	case !found:
		return tgt, failure("the ticket cache %s has no ticket-granting ticket of %s; run kinit", c.file, c.client)
	case time.Now().After(tgt.End):
		return tgt, failure("the ticket of %s in %s expired at %s; run kinit", c.client, c.file, tgt.End.Format(time.RFC3339))
	}
	return tgt, nil
}

// parseCache reads MIT's file format in its versions 3 and 4.
func parseCache(data []byte) (*cache, bool) {
	r := cacheReader{rest: data}
	switch r.version = r.uint16(); r.version {
	case 0x503:
	case 0x504:
		r.readBytes(uint32(r.uint16())) // header
	default:
		return nil, false
	}
	c := &cache{client: r.principal()}
	for len(r.rest) > 0 {
		c.credentials = append(c.credentials, r.credential())
	}
	return c, !r.cut
}

// cacheReader reads the fields of a cache. After the end of the data, all fields are zero.
type cacheReader struct {
	rest    []byte
	version uint16
	cut     bool
}

func (r *cacheReader) readBytes(n uint32) []byte {
	if uint64(n) > uint64(len(r.rest)) {
		r.rest, r.cut = nil, true
		return make([]byte, 4)
	}
	field := r.rest[:n]
	r.rest = r.rest[n:]
	return field
}

func (r *cacheReader) uint16() uint16           { return binary.BigEndian.Uint16(r.readBytes(2)) }
func (r *cacheReader) uint32() uint32           { return binary.BigEndian.Uint32(r.readBytes(4)) }
func (r *cacheReader) readCountedBytes() []byte { return r.readBytes(r.uint32()) }

func (r *cacheReader) principal() principal {
	r.uint32() // type of the name
	count := r.uint32()
	realm := string(r.readCountedBytes())
	var components []string
	for ; count > 0 && !r.cut; count-- {
		components = append(components, string(r.readCountedBytes()))
	}
	return principal{strings.Join(components, "/"), realm}
}

func (r *cacheReader) credential() (c credential) {
	c.Client = r.principal()
	c.Service = r.principal()
	c.Key.KeyType = int32(r.uint16())
	if r.version == 0x503 {
		r.uint16() // the type again
	}
	c.Key.KeyValue = r.readCountedBytes()
	r.readBytes(4 + 4) // times of the login and of the start
	c.End = time.Unix(int64(r.uint32()), 0)
	r.readBytes(4 + 1 + 4) // limit of renewals, user-to-user, flags
	r.skipList()           // addresses
	r.skipList()           // authorization data
	c.Ticket = r.readCountedBytes()
	r.readCountedBytes() // second ticket
	return c
}

func (r *cacheReader) skipList() {
	for count := r.uint32(); count > 0 && !r.cut; count-- {
		r.uint16()
		r.readCountedBytes()
	}
}
