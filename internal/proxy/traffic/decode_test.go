package traffic

import (
	"encoding/hex"
	"encoding/json"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
)

// exchange holds a request frame and its reply frame, without their length prefixes.
type exchange struct{ request, reply []byte }

// captured returns the recorded traffic between real clients and Apache ZooKeeper, without the handshakes.
func captured(t testing.TB) (all []exchange) {
	for _, client := range []string{"kazoo", "go-zookeeper"} {
		text, err := os.ReadFile("../../../testdata/frames/" + client + ".txt")
		require.NoError(t, err)

		requests, greeted := map[string][]byte{}, map[string]bool{}
		for line := range strings.Lines(string(text)) {
			fields := strings.Fields(line)
			if fields[0] == "#" || !greeted[fields[0]+fields[1]] {
				greeted[fields[0]+fields[1]] = true
				continue
			}

			frame, _ := hex.DecodeString(fields[2])
			if xid := fields[0] + fields[2][:8]; fields[1] == ">" {
				requests[xid] = frame
			} else if requests[xid] != nil {
				all = append(all, exchange{requests[xid], frame})
			}
		}
	}
	return all
}

func (e exchange) decode(dec Decoder) (*Request, error) {
	var request wire.RequestHeader
	d := wire.NewDecoder(e.request)
	request.Decode(&d)
	r, err := dec.Request(request, d.Rest())
	if err == nil {
		var reply wire.ReplyHeader
		d = wire.NewDecoder(e.reply)
		reply.Decode(&d)
		dec.Reply(r, reply, d.Rest())
	}
	return r, err
}

func TestDecoderParsesEveryRequestRecordedFromRealClients(t *testing.T) {
	seen := map[wire.Op]bool{}
	for _, e := range captured(t) {
		r, err := e.decode(Decoder{})
		require.NoError(t, err, "decode %x", e.request)
		require.False(t, r.Opaque, "whether the operation in %x is unknown", e.request)
		if (IsRead(r.Op) || IsWrite(r.Op)) && r.Op != wire.OpReconfig {
			assert.Regexp(t, "^/", r.Path, "path of %v", r.Op)
		}
		seen[r.Op] = true
	}
	assert.GreaterOrEqual(t, len(seen), 10, "distinct operations in the recordings")
}

func TestDecodedRequestsContainNoSecrets(t *testing.T) {
	secret := []byte("user:s3cret")
	acl := []wire.ACL{{Scheme: "digest", ID: string(secret)}}
	for _, k := range []struct {
		op   wire.Op
		body wire.Record
	}{
		{wire.OpAuth, &wire.AuthRequest{Scheme: "digest", Auth: secret}},
		{wire.OpAuth, &wire.AuthRequest{Scheme: string(secret)}},
		{wire.OpSASL, &wire.SASLToken{Token: secret}},
		{wire.OpSetACL, &wire.SetACLRequest{Path: "/a", ACL: acl}},
		{600, &wire.SASLToken{Token: secret}},
	} {
		e := exchange{wire.Frame(&wire.RequestHeader{Op: k.op}, k.body)[4:], wire.Frame(&wire.ReplyHeader{}, k.body)[4:]}
		r, err := e.decode(Decoder{KeepValues: true})
		require.NoError(t, err, "decode %v", k.op)
		assert.Nil(t, r.Value, "value of %v", k.op)
		assert.NotContains(t, string(must.Get(json.Marshal(r))(t)), "s3cret", "decoded %v", k.op)
	}
}

func FuzzDecoder(f *testing.F) {
	for _, e := range captured(f) {
		f.Add(e.request, e.reply, len(e.request)%2 == 0)
	}

	f.Fuzz(func(t *testing.T, request, reply []byte, keepValues bool) {
		e := exchange{append([]byte{}, request...), append([]byte{}, reply...)}
		r, err := e.decode(Decoder{KeepValues: keepValues})
		if err != nil {
			return
		}

		assert.LessOrEqual(t, len(r.Parts), len(request)/9, "operations decoded from %d bytes", len(request))
		for _, s := range append(r.Parts[:len(r.Parts):len(r.Parts)], r.Step) {
			if !keepValues {
				assert.Nil(t, s.Value, "value without KeepValues")
			}
			if names := OpName(s.Op) + r.Result(&s); strings.ContainsAny(names, " \t\n") {
				t.Errorf("operation and result = %q, want no whitespace", names)
			}
		}

		before, _ := json.Marshal(r)
		clear(e.request) // the proxy reuses its frame buffers, so the result must not point into them
		clear(e.reply)
		after, _ := json.Marshal(r)
		assert.Equal(t, string(before), string(after), "decoded request after its frames were overwritten")
	})
}

func TestDecodingLongListsAllocatesLittle(t *testing.T) {
	const n = 20_000
	for _, k := range []struct {
		op   wire.Op
		body wire.Record
		most uint64 // allocation limit in bytes per element
	}{
		{wire.OpMulti, &wire.MultiRequest{Ops: slices.Repeat([]wire.MultiOp{{Op: wire.OpCheck, Path: "/a", Version: -1}}, n)}, 160},
		{wire.OpSetWatches, &wire.SetWatches{Data: make([]string, n-1), Child: []string{"/a"}}, 1},
		{wire.OpSetWatches2, &wire.SetWatches2{Persistent: make([]string, n-1), Recursive: []string{"/a"}}, 1},
	} {
		body := k.body.Append(nil)

		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		r, err := Decoder{}.Request(wire.RequestHeader{Op: k.op}, body)
		runtime.ReadMemStats(&after)
		require.NoError(t, err, "decode %v", k.op)

		if len(r.Parts) != n {
			require.Equal(t, new(n), r.Count, "elements in %v", k.op)
		}
		if each := (after.TotalAlloc - before.TotalAlloc) / n; each > k.most {
			t.Errorf("%v: %d bytes for each element, want at most %d", k.op, each, k.most)
		}
	}
}

func TestDecodingSmallMultiMakesAtMostThreeAllocationsPerOperation(t *testing.T) {
	const parts = 4
	body := (&wire.MultiRequest{Ops: slices.Repeat([]wire.MultiOp{{Op: wire.OpDelete, Path: "/lock/a"}}, parts)}).Append(nil)
	allocations := testing.AllocsPerRun(10, func() {
		if r, err := (Decoder{}).Request(wire.RequestHeader{Op: wire.OpMulti}, body); err != nil || len(r.Parts) != parts {
			t.Fatalf("decode a multi: got %+v, %v; want %d operations", r, err, parts)
		}
	})
	if allocations > 3*parts { // decoding twice would allocate each path again
		t.Errorf("decoding a multi made %v allocations, want at most %d", allocations, 3*parts)
	}
}
