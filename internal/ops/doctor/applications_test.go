package doctor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestDoctorReportsNoProblemsForZnodesOfTypicalApplications(t *testing.T) {
	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)

	const table = "/clickhouse/tables/01/hits"
	for _, name := range []string{"metadata", "columns", "block_numbers/all", "replicas/r1/log_pointer"} {
		create(t, c, table+"/"+name, 0, ops.CreateOptions{})
	}

	for _, prefix := range []string{
		table + "/log/log-", table + "/mutations/", "/clickhouse/task_queue/ddl/query-",
		"/kafka/config/changes/config_change_", "/kafka/kafka-acl-changes/acl_changes_",
	} {
		create(t, c, ops.Parent(prefix+"x"), 0, ops.CreateOptions{})
		createMany(t, c, prefix, 101, wire.FlagSequential)
	}

	for _, form := range []string{
		table + "/blocks/all_1234567890123456%04d",
		"/solr/overseer/collection-map-completed/mn-backup-000000%04d",
		"/helix/INSTANCES/node1/STATUSUPDATES/100001f2b3c0001/job_170000000%04d",
		"/dubbo/org.example.Greeter/providers/dubbo%%3A%%2F%%2Fweb%%3Ftimestamp%%3D170000000%04d",
		"/kafka/brokers/topics/day-170000%04d",
	} {
		var batch []wire.MultiOp
		for i := range 101 {
			batch = append(batch, ops.CreateOp(fmt.Sprintf(form, i), nil, ops.CreateOptions{}))
		}
		create(t, c, ops.Parent(fmt.Sprintf(form, 0)), 0, ops.CreateOptions{})
		must.Get(c.Multi(t.Context(), batch))(t)
	}

	for i := range 51 {
		candidate := testzk.Dial(t, servers)
		for _, path := range []string{"/solr/overseer_elect/election/%d-web:8983_solr-n_", "/leaders/api/_c_%d-latch-"} {
			create(t, candidate, fmt.Sprintf(path, i), 0, ops.CreateOptions{Ephemeral: true, Sequential: true})
		}
	}

	r := examine(t, servers, Options{Now: time.Now().AddDate(0, 1, 0)})
	for _, f := range r.Findings {
		if strings.HasPrefix(f.Where, "/") {
			t.Errorf("Examine reported %s at %s (%s), want no findings about znodes", f.Rule, f.Where, f.Evidence)
		}
	}
}

func TestDoctorSuggestsListingRatherThanDeletingOldSequentialZnodes(t *testing.T) {
	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)
	create(t, c, "/a b", 0, ops.CreateOptions{})
	createMany(t, c, "/a b/n", 101, wire.FlagSequential)

	r := examine(t, servers, Options{Now: time.Now().AddDate(0, 1, 0)})
	assertFinding(t, r, "leaked-sequentials", "/a b")
	for _, f := range r.Findings {
		if f.Where == "/a b" {
			assert.Contains(t, f.Advice, `zooctl find "/a b" --sequential`, "hint for /a b")
			assert.NotContains(t, f.Advice, "--delete", "hint for /a b")
		}
	}
}
