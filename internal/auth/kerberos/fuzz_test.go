package kerberos

import (
	"bytes"
	"encoding/binary"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/keytab"
	"github.com/oiweiwei/gokrb5.fork/v9/types"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func FuzzProfile(f *testing.F) {
	f.Add("include /x\n[libdefaults]\npermitted_enctypes = DEFAULT,-aes +\nclockskew = 1m\n[realms]\nA =\n{\nkdc = \"tcp/[::1]\"\nb = {\n}\n}*\n[domain_realm]\n.b = A")
	f.Add("[a]\n" + strings.Repeat("b = {\n", 2000))

	f.Fuzz(func(t *testing.T, text string) {
		p := profile{}
		err := p.parse("f", text, func(string, string) error { return nil })
		if err != nil {
			assert.NotContains(t, err.Error(), "\n", "parse error")
		}

		p.enctypes("default_tkt_enctypes")
		p.realmOf("a.b")
		p.defaultCache()
		splitKDC(p.firstWord("realms", "A", "kdc"))
		assert.Greater(t, p.clockSkew(), time.Duration(0), "allowed clock skew")
	})
}

func FuzzCache(f *testing.F) {
	const client = "\x00\x00\x00\x01\x00\x00\x00\x01\x00\x00\x00\x01R\x00\x00\x00\x01a"
	f.Add([]byte("\x05\x04\x00\x00" + client + client + client + "\x00\x12" + strings.Repeat("\x00", 41)))
	f.Add([]byte("\x05\x04\x00\x00" + client + client + client + "\x00\x12" + strings.Repeat("\x00", 25) + "\x7f\xff\xff\xff"))
	f.Add([]byte("\x05\x03\x00\x00\x00\x01\xff\xff\xff\xff\x00\x00\x00\x00"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if c, ok := parseCache(data); ok {
			c.tgt()
		}
	})
}

func FuzzKeytab(f *testing.F) {
	table := keytab.New()
	require.NoError(f, table.AddEntry("app/host", "R", "x", time.Unix(1, 0), 1, aes128))
	data, _ := table.Marshal()
	f.Add(data)
	f.Add([]byte("\x05\x02\x80\x00\x00\x00"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if entries, ok := parseKeytab(data); ok {
			entryPrincipal(entries[0])
		}
	})
}

// FuzzReplies checks that the client rejects, without panicking, any KDC or server reply that is not protected by the
// session key.
func FuzzReplies(f *testing.F) {
	sealed, _ := kindAPReply.encode(apReply{protocolVersion, int(kindAPReply), types.EncryptedData{EType: aes128, Cipher: []byte("short")}})
	f.Add(append([]byte(apRepTokenPrefix), sealed...))
	f.Add([]byte("\x05\x04\x01\xff\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x01\x01\x00\x00"))

	key := types.EncryptionKey{KeyType: aes128, KeyValue: make([]byte, 16)}
	f.Fuzz(func(t *testing.T, data []byte) {
		h := handshake{Key: key}
		_, proof := h.verify(data)
		_, offer := h.chooseLayer(data)
		var reply kdcReply
		kindTGSReply.decode(data, &reply)
		_, granted := reply.decryptEncPart(key, 8)

		assert.Error(t, proof, "verify(%x)", data)
		assert.Error(t, offer, "chooseLayer(%x)", data)
		assert.Error(t, granted, "decryptEncPart of %x", data)
		kindKRBError.decode(data, new(krbError))
	})
}

func FuzzKCM(f *testing.F) {
	const client = "\x00\x00\x00\x01\x00\x00\x00\x01\x00\x00\x00\x01R\x00\x00\x00\x01a"
	reply := func(text string) string {
		return string(binary.BigEndian.AppendUint32(nil, uint32(4+len(text)))) + strings.Repeat("\x00", 8) + text
	}
	f.Add([]byte(reply("0\x00") + reply(client) + reply(strings.Repeat("i", kcmIDBytes)) + reply(client+client+"\x00\x12"+strings.Repeat("\x00", 41))))
	f.Add([]byte("\xff\xff\xff\xff\x00\x00\x00\x00"))

	f.Fuzz(func(t *testing.T, replies []byte) {
		daemon := struct {
			io.Reader
			io.Writer
		}{bytes.NewReader(replies), io.Discard}
		if c, err := chooseCache(&kcm{daemon, 1 << 16}, "", principal{Name: "b"}); err == nil {
			c.tgt()
		}
	})
}

func FuzzRecords(f *testing.F) {
	const client = "\x00\x00\x00\x01\x00\x00\x00\x01\x00\x00\x00\x01R\x00\x00\x00\x01a"
	f.Add([]byte(client), []byte(client+client+"\x00\x12"+strings.Repeat("\x00", 41)))
	f.Fuzz(func(t *testing.T, client, ticket []byte) {
		c, ok := parseRecords(client, [][]byte{ticket})
		if ok {
			assert.Len(t, c.credentials, 1, "credentials parsed from one record")
		}
	})
}
