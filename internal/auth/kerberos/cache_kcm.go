package kerberos

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"syscall"
)

// kcmSocket is the default socket of the Kerberos Credential Manager (KCM) daemon in SSSD and Heimdal.
const kcmSocket = "/var/run/.heim_org.h5l.kcm-socket"

// kcmOperation is an opcode of the KCM protocol.
type kcmOperation uint16

const (
	kcmGetPrincipal    kcmOperation = 8
	kcmListCredentials kcmOperation = 9
	kcmGetCredential   kcmOperation = 10
	kcmListCaches      kcmOperation = 18
	kcmGetCacheName    kcmOperation = 19
	kcmGetDefaultCache kcmOperation = 20
)

// kcmIDBytes is the length of each cache or credential ID in the reply to a list operation.
const kcmIDBytes = 16

// kcmError is an error code from the KCM daemon. The code for a missing cache differs between
// implementations.
type kcmError int32

func (e kcmError) Error() string {
	return fmt.Sprint("the daemon answers with error ", int32(e))
}

// kcm is a connection to a KCM daemon. It implements cacheCollection for the current user's ticket caches.
type kcm struct {
	conn      io.ReadWriter
	bytesLeft int64 // remaining limit on the total size of replies
}

func loadKCM(ctx context.Context, socket, name string, client principal) (*cache, error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, "unix", socket)
	if sys, ok := errors.AsType[syscall.Errno](err); ok {
		err = sys
	}
	if err != nil {
		return nil, loginErrorf("no KCM daemon answers at %s: %v; start sssd-kcm, or specify another ticket cache with --kerberos-cache", socket, err)
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()

	c, err := chooseCache(&kcm{conn, maxFileBytes}, name, client)
	if err != nil && ctx.Err() != nil {
		err = loginErrorf("the KCM daemon at %s does not answer; restart it, or specify another ticket cache with --kerberos-cache", socket)
	}
	return c, err
}

func (k *kcm) call(op kcmOperation, arguments string) ([]byte, error) {
	const version = 2 << 8
	request := binary.BigEndian.AppendUint32(nil, uint32(4+len(arguments)))
	request = binary.BigEndian.AppendUint16(request, version)
	request = binary.BigEndian.AppendUint16(request, uint16(op))
	if _, err := k.conn.Write(append(request, arguments...)); err != nil {
		return nil, err
	}

	var head struct {
		Length uint32
		Status kcmError // transport status; the operation's status is at the start of the reply
	}
	if err := binary.Read(k.conn, binary.BigEndian, &head); err != nil {
		return nil, err
	}
	if head.Status != 0 {
		return nil, head.Status
	}

	k.bytesLeft -= int64(head.Length)
	if k.bytesLeft < 0 || head.Length < 4 {
		return nil, errors.New("the socket does not belong to a KCM daemon")
	}

	reply := make([]byte, head.Length)
	if _, err := io.ReadFull(k.conn, reply); err != nil {
		return nil, err
	}
	if code := kcmError(binary.BigEndian.Uint32(reply)); code != 0 {
		return nil, code
	}
	return reply[4:], nil
}

// list fetches a list of IDs with the ids operation, and then each entry with the item operation. It skips
// entries that were removed in between.
func (k *kcm) list(ids, item kcmOperation, cache string) (items [][]byte, err error) {
	all, err := k.call(ids, cache)
	for id := range slices.Chunk(all, kcmIDBytes) {
		data, err := k.call(item, cache+string(id))
		if err == nil {
			items = append(items, data)
		} else if !isKCMError(err) {
			return nil, err
		}
	}
	return items, err
}

func isKCMError(err error) bool {
	_, refused := errors.AsType[kcmError](err)
	return refused
}

func (k *kcm) primary() (string, error) {
	name, err := k.call(kcmGetDefaultCache, "")
	if err != nil {
		return "", unreadableCacheError("KCM:", err)
	}
	return untilNUL(name), nil
}

func (k *kcm) names() (names []string) {
	items, _ := k.list(kcmListCaches, kcmGetCacheName, "") // reading the primary cache reports the problem
	for _, name := range items {
		names = append(names, untilNUL(name))
	}
	return names
}

func (k *kcm) read(name string) (*cache, error) {
	full := "KCM:" + name
	client, err := k.call(kcmGetPrincipal, name+"\x00")
	if isKCMError(err) || (err == nil && len(client) == 0) {
		return nil, missingCacheError(full)
	}
	if err != nil {
		return nil, unreadableCacheError(full, err)
	}

	credentials, err := k.list(kcmListCredentials, kcmGetCredential, name+"\x00")
	if err != nil {
		return nil, unreadableCacheError(full, err)
	}

	c, ok := parseRecords(client, credentials)
	if !ok {
		return nil, damagedCacheError(full)
	}
	c.name = full
	return c, nil
}

func untilNUL(data []byte) string {
	text, _, _ := bytes.Cut(data, []byte{0})
	return string(text)
}
