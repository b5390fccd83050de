package kerberos

import (
	"encoding/binary"
	"strings"
	"time"
)

// parseCache parses an MIT credential cache file of version 3 or 4. It reports whether the data is valid.
func parseCache(data []byte) (*cache, bool) {
	r := cacheReader{rest: data}
	r.version = r.uint16()
	switch r.version {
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
	return c, !r.truncated
}

// cacheReader decodes the fields of a ticket cache. Reading past the end of the data sets truncated and
// yields zeros.
type cacheReader struct {
	rest      []byte
	version   uint16
	truncated bool
}

func (r *cacheReader) readBytes(n uint32) []byte {
	if uint64(n) > uint64(len(r.rest)) {
		r.rest, r.truncated = nil, true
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
	for ; count > 0 && !r.truncated; count-- {
		components = append(components, string(r.readCountedBytes()))
	}
	return principal{strings.Join(components, "/"), realm}
}

func (r *cacheReader) credential() (c credential) {
	c.Client = r.principal()
	c.Service = r.principal()

	c.Key.KeyType = int32(r.uint16())
	if r.version == 0x503 {
		r.uint16() // version 3 stores the key type twice
	}
	c.Key.KeyValue = r.readCountedBytes()

	r.readBytes(4 + 4) // authtime, starttime
	c.End = time.Unix(int64(r.uint32()), 0)
	r.readBytes(4 + 1 + 4) // renew_till, is_skey, ticket flags
	r.skipList()           // addresses
	r.skipList()           // authorization data

	c.Ticket = r.readCountedBytes()
	r.readCountedBytes() // second ticket
	return c
}

func (r *cacheReader) skipList() {
	for count := r.uint32(); count > 0 && !r.truncated; count-- {
		r.uint16()
		r.readCountedBytes()
	}
}

// parseRecords parses a KCM or KEYRING cache, which stores the client principal and each credential as
// separate records. The records use version 4 of the file format.
func parseRecords(client []byte, credentials [][]byte) (*cache, bool) {
	r := cacheReader{rest: client, version: 0x504}
	c := &cache{client: r.principal()}
	for _, r.rest = range credentials {
		c.credentials = append(c.credentials, r.credential())
	}
	return c, !r.truncated
}
