package kerberos

import (
	"cmp"
	"encoding/binary"
	"errors"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Names of the special keys that MIT Kerberos stores in the kernel keyring.
const (
	primaryKey   = "krb_ccache:primary"
	principalKey = "__krb5_princ__"
	clockKey     = "__krb5_time_offsets__"
)

// keyring is a collection of type KEYRING. It is a kernel keyring with one nested keyring per cache, each
// holding one key per ticket.
type keyring struct {
	name        string // KEYRING:ANCHOR:COLLECTION
	defaultName string // name of the primary cache if there is no primaryKey entry
	keys        []kernelKey
}

type kernelKey struct {
	id         int
	kind, name string
}

// loadKeyring reads the cache whose name is ANCHOR:COLLECTION[:CACHE] or COLLECTION.
func loadKeyring(name string, client principal) (*cache, error) {
	// Only the thread that has asked for the persistent keyring may read the keys in it.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()

	anchor, rest, anchored := strings.Cut(name, ":")
	if !anchored {
		anchor, rest = "legacy", name
	}
	group, cacheName, _ := strings.Cut(rest, ":")
	all := keyring{name: "KEYRING:" + anchor + ":" + group, defaultName: cmp.Or(group, "tkt")}

	root, nameInRoot, err := keyringAnchor(anchor, group)
	if err != nil {
		return nil, unreadableCacheError(all.name, err)
	}
	keys, err := listKeys(root)
	if id, found := findKey(keys, nameInRoot); found {
		all.keys, err = listKeys(id)
	}
	if err != nil && !errors.Is(err, unix.ENOKEY) {
		return nil, unreadableCacheError(all.name, err)
	}

	return chooseCache(all, cacheName, client)
}

// keyringAnchor resolves the ANCHOR part of a KEYRING cache name. It returns the ID of the kernel keyring
// that contains the cache collection, and the collection's name in that keyring.
func keyringAnchor(anchor, group string) (id int, name string, err error) {
	switch anchor {
	case "session", "legacy":
		return unix.KEY_SPEC_SESSION_KEYRING, "_krb_" + group, nil
	case "user":
		return unix.KEY_SPEC_USER_KEYRING, "_krb_" + group, nil
	case "persistent":
		uid, err := strconv.Atoi(cmp.Or(group, strconv.Itoa(os.Geteuid())))
		if err != nil {
			return 0, "", errors.New("expected KEYRING:persistent:UID")
		}
		id, err = unix.KeyctlInt(unix.KEYCTL_GET_PERSISTENT, uid, unix.KEY_SPEC_PROCESS_KEYRING, 0, 0)
		// Without kernel support for persistent keyrings, kinit uses the user keyring.
		if errors.Is(err, unix.EOPNOTSUPP) && uid == os.Getuid() {
			id, err = unix.KEY_SPEC_USER_KEYRING, nil
		}
		return id, "_krb", err
	}
	return 0, "", errors.New("only the persistent, user and session keyrings are shared between kinit and other programs")
}

func (k keyring) primary() (string, error) {
	id, found := findKey(k.keys, primaryKey)
	if !found {
		return k.defaultName, nil
	}

	data, err := readKey(id)
	if err != nil {
		return "", unreadableCacheError(k.name, err)
	}

	r := cacheReader{rest: data}
	version := r.uint32()
	name := r.readCountedBytes()
	if version != 1 || r.truncated {
		return "", damagedCacheError(k.name)
	}
	return string(name), nil
}

func (k keyring) names() (names []string) {
	for _, key := range k.keys {
		if key.kind == "keyring" {
			names = append(names, key.name)
		}
	}
	return names
}

func (k keyring) read(name string) (*cache, error) {
	full := k.name + ":" + name
	id, found := findKey(k.keys, name)
	if !found {
		return nil, missingCacheError(full)
	}
	keys, err := listKeys(id)
	if err != nil {
		return nil, unreadableCacheError(full, err)
	}

	var client []byte
	var credentials [][]byte
	for _, key := range keys {
		switch data, err := readKey(key.id); {
		case err != nil, key.name == clockKey: // a key becomes unreadable when its ticket expires
		case key.name == principalKey:
			client = data
		default:
			credentials = append(credentials, data)
		}
	}
	if client == nil {
		return nil, missingCacheError(full)
	}

	c, ok := parseRecords(client, credentials)
	if !ok {
		return nil, damagedCacheError(full)
	}
	c.name = full
	return c, nil
}

// listKeys returns the keys in a keyring, without those that have expired.
func listKeys(ring int) (keys []kernelKey, err error) {
	ids, err := readKey(ring)
	for ; len(ids) >= 4; ids = ids[4:] {
		id := int(int32(binary.NativeEndian.Uint32(ids)))
		text, err := unix.KeyctlString(unix.KEYCTL_DESCRIBE, id)
		if fields := strings.SplitN(text, ";", 5); err == nil && len(fields) == 5 { // type;uid;gid;permissions;name
			keys = append(keys, kernelKey{id, fields[0], fields[4]})
		}
	}
	return keys, err
}

func findKey(keys []kernelKey, name string) (id int, found bool) {
	at := slices.IndexFunc(keys, func(k kernelKey) bool { return k.name == name })
	if at < 0 {
		return 0, false
	}
	return keys[at].id, true
}

// readKey returns the content of a key, which the kernel limits to 1 MiB.
func readKey(id int) ([]byte, error) {
	for size := 4 << 10; ; {
		data := make([]byte, size)
		n, err := unix.KeyctlBuffer(unix.KEYCTL_READ, id, data, 0)
		if err != nil {
			return nil, err
		}
		if n <= size {
			return data[:n], nil
		}
		size = n
	}
}
