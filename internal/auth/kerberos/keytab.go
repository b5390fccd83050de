package kerberos

import (
	"cmp"
	"crypto/sha256"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/oiweiwei/gokrb5.fork/v9/keytab"
)

// clientKeys holds one principal's keytab entries, sorted by descending key version.
type clientKeys struct {
	client  principal
	entries []keytab.Entry
	version keytabVersion
}

// keytabVersion identifies one version of a keytab file. It includes the modification time, so that touching
// the file allows retrying a key that a KDC rejected by mistake.
type keytabVersion struct {
	content  [sha256.Size]byte
	modified int64
}

// keytabFile strips any FILE: or WRFILE: prefix from a keytab name and returns the absolute path.
func keytabFile(name string) string {
	return absolute(strings.TrimPrefix(strings.TrimPrefix(name, "WRFILE:"), "FILE:"))
}

// loadKeys reads a client's keys from a keytab. If the client's name or realm is empty, the first matching
// entry supplies it. For a name without a realm, defaultRealm is preferred.
func loadKeys(file string, client principal, defaultRealm string) (*clientKeys, error) {
	data, err := readFile(file)
	if err != nil {
		return nil, loginErrorf("cannot read the keytab %s: %v", file, err).withCause(err)
	}
	entries, ok := parseKeytab(data)
	if !ok {
		return nil, loginErrorf("%s is empty, truncated or not a keytab; export it again with kadmin's ktadd", file)
	}

	at := -1
	if client.Name != "" && client.Realm == "" {
		at = slices.IndexFunc(entries, func(e keytab.Entry) bool { return entryPrincipal(e) == principal{client.Name, defaultRealm} })
	}
	if at < 0 {
		at = slices.IndexFunc(entries, func(e keytab.Entry) bool { return client.matches(entryPrincipal(e)) })
	}
	if at < 0 {
		return nil, loginErrorf("the keytab %s has no key for %s, only for %s; select one of its principals with --kerberos-principal", file, client, entryPrincipal(entries[0]))
	}

	k := &clientKeys{client: entryPrincipal(entries[at]), version: keytabVersion{content: sha256.Sum256(data)}}
	if info, err := os.Stat(file); err == nil {
		k.version.modified = info.ModTime().UnixNano()
	}
	k.entries = slices.DeleteFunc(entries, func(e keytab.Entry) bool { return entryPrincipal(e) != k.client })
	slices.SortStableFunc(k.entries, func(a, b keytab.Entry) int { return cmp.Compare(b.KVNO, a.KVNO) })
	return k, nil
}

func parseKeytab(data []byte) ([]keytab.Entry, bool) {
	var table keytab.Keytab
	err := recoverPanic(func() error { return table.Unmarshal(data) })
	return table.Entries, err == nil && len(table.Entries) > 0
}

func entryPrincipal(e keytab.Entry) principal {
	return principal{strings.Join(e.Principal.Components, "/"), e.Principal.Realm}
}

// newest returns the newest key of an encryption type.
func (k *clientKeys) newest(enctype int32) (keytab.Entry, bool) {
	for _, e := range k.entries {
		if e.Key.KeyType == enctype {
			return e, true
		}
	}
	return keytab.Entry{}, false
}

// LastKeytab remembers the keys of the last successful login, as a fallback while the keytab file is being
// replaced or is invalid. A nil *LastKeytab remembers nothing.
type LastKeytab struct {
	mu      sync.Mutex
	file    string
	keys    *clientKeys
	problem string // last error reported, to avoid repeating the warning
}

// lastGoodKeys returns the keys of the last successful login with file, or nil.
func (l *LastKeytab) lastGoodKeys(file string) *clientKeys {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.file != file {
		return nil
	}
	return l.keys
}

// rememberKeys records k as the keys of a successful login with file.
func (l *LastKeytab) rememberKeys(file string, k *clientKeys) {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.file = file
	l.keys = k
	l.problem = ""
}

// isNewProblem records err and reports whether its message differs from the previously recorded one.
func (l *LastKeytab) isNewProblem(err error) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	last := l.problem
	l.problem = err.Error()
	return l.problem != last
}
