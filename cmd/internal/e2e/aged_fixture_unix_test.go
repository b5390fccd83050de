//go:build unix

package e2e_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
)

// agedZnode is a znode after years of use.
type agedZnode struct {
	data              string
	sequence, version int32
}

// agedZnodes returns the znodes of a three-year-old ensemble, by path. Ancestors without counters are omitted.
// children is the number of children of /wide/jobs.
func agedZnodes(children int32) map[string]agedZnode {
	all := map[string]agedZnode{
		"/kafka/brokers/seqid":           {version: 14},
		"/kafka/consumers/old/offsets/0": {data: "991", version: 9_400_000},
		"/kafka/isr_change_notification": {sequence: 48_000},
		"/solr/overseer/queue":           {sequence: 4_200_000},
		"/busy-lock":                     {sequence: 160_000},
		"/ledgers/idgen":                 {sequence: 4_600_000},
		"/storm/workerbeats/host-6700":   {data: "beat", version: 31_000_000},
		"/clickhouse/metadata":           {data: "metadata", version: 7},
		"/clickhouse/replicas/1/queue":   {sequence: 17_030_135},
		"/clickhouse/replicas/2/queue":   {sequence: 17_030_135},
		"/fleet/ids":                     {version: 3_000_000},
		"/fleet/q/taken":                 {sequence: 3_000_000},
		"/fleet/q/pushing":               {sequence: 3_000_000},
		"/fleet/q/idle":                  {sequence: 1_100_000},
		"/wrapped/config":                {data: "{}", version: -2_000_000_000},
		"/wrapped/lock":                  {sequence: 1_500_000_000}, // clients see a negative cversion
		"/wrapped/barrier":               {data: "2 1499999999", sequence: 1_500_000_000},
		"/exhausted/lock":                {sequence: math.MaxInt32},
	}

	backlog := func(path, prefix string, next, left int32) {
		all[path] = agedZnode{sequence: next}
		for n := next - left; n < next; n++ {
			all[fmt.Sprintf("%s/%s%010d", path, prefix, n)] = agedZnode{data: "item"}
		}
	}

	backlog("/kafka/config/changes", "config_change_", 9000, 1)
	backlog("/storm/errors/bolt", "e", 2_500_000, 10)
	backlog("/clickhouse/log", "log-", 17_030_135, 10)
	backlog("/fleet/q/entries", "entry-100-", 3_000_000, 3)
	backlog("/wide/jobs", "qn-", children+1000, children)

	for month := range int32(36) {
		all[fmt.Sprint("/clickhouse/block_numbers/", month)] = agedZnode{sequence: 300_000 + 1000*month}
	}
	for _, name := range recipelayout.ParentZnodes(recipelayout.Pool) {
		all["/pool/"+name] = agedZnode{sequence: 3_000_000}
	}

	return all
}

// startAgedEnsemble starts a server with [agedZnodes]. Counting that far would take hours, so it adds the znodes
// to a snapshot, and restores the snapshot through the AdminServer.
func startAgedEnsemble(t *testing.T) (servers string) {
	t.Helper()
	admin := testport.Listen(t)
	servers = testzk.Embedded(t, 1, func(cfg *server.Config) { cfg.Admin = admin })

	call := func(method, command string, body []byte) []byte {
		url := fmt.Sprintf("http://%s/commands/%s", admin.Addr(), command)
		req := must.Get(http.NewRequestWithContext(t.Context(), method, url, bytes.NewReader(body)))(t)
		req.Header.Set("Authorization", "ip")
		res := must.Get(http.DefaultClient.Do(req))(t)
		defer res.Body.Close()
		require.Equal(t, http.StatusOK, res.StatusCode, "status of %s", url)
		return must.Get(io.ReadAll(res.Body))(t)
	}

	znodes := agedZnodes(int32(testzk.EnvInt(t, "AGED_CHILDREN", 1000)))
	call(http.MethodPost, "restore", addToSnapshot(call(http.MethodGet, "snapshot", nil), znodes))
	return servers
}

// addToSnapshot adds znodes and their ancestors to the snapshot of an empty server. Package tree defines the format.
func addToSnapshot(snapshot []byte, znodes map[string]agedZnode) []byte {
	const nodeRecord, endRecord, endRecordBytes, openACL = 4, 5, 9, 0

	children := make(map[string]int32)
	paths := make(map[string]bool)
	for path := range znodes {
		for ; path != "/" && !paths[path]; path = ops.Parent(path) {
			paths[path] = true
			children[ops.Parent(path)]++
		}
	}

	snapshot = snapshot[:len(snapshot)-endRecordBytes]
	created := time.Now().AddDate(-3, 0, 0).UnixMilli()
	for path := range paths {
		z := znodes[path]
		b := wire.AppendInt32(wire.AppendString(wire.AppendString([]byte{nodeRecord}, path), z.data), openACL)
		for _, field := range []int64{1, 1, 1, created, created, 0} { // three zxids, two times and the owner
			b = wire.AppendInt64(b, field)
		}
		for _, field := range []int32{z.version, 0, max(z.sequence, children[path])} {
			b = wire.AppendInt32(b, field)
		}
		snapshot = wire.AppendBytes(snapshot, b)
	}

	checksum := crc32.Checksum(snapshot, crc32.MakeTable(crc32.Castagnoli))
	return wire.AppendBytes(snapshot, binary.BigEndian.AppendUint32([]byte{endRecord}, checksum))
}
