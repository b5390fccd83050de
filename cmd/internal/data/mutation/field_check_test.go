package mutation

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/content"
)

func TestCheckFieldReportsOnlyLikelyMistakes(t *testing.T) {
	const data = `{"s":"x","n":1,"b":true,"z":null,"list":[{"a.b.c":{}}],"server.1":"h","o":{"k":1},"o.k":2,"mixed":[1,"x"],"\u0065":1e999}`
	for _, c := range []struct{ name, value, err string }{
		{name: ".list[0].a.b.c.d", value: "1", err: `'.list.0."a.b.c".d=VALUE'`},
		{name: ".server.1", value: `"h"`, err: `'."server.1"=VALUE'`},
		{name: ".list[0].a.b", value: "1"},
		{name: `."list"[0].a.b.c`, value: "1", err: `'.list.0."a.b.c"=VALUE'`},
		{name: `."server"."1"`, value: "h"},
		{name: `.server."1"`, value: "h"},
		{name: ".server.2", value: "h"},
		{name: ".o.k", value: "3"},
		{name: ".s", value: "12e4567", err: "from a string to a number"},
		{name: ".list", value: "[a,b]", err: "from an array to a string"},
		{name: ".b", value: "False", err: "from a boolean to a string"},
		{name: ".n", value: "", err: "from a number to a string"},
		{name: ".s.inner", value: "1", err: ".s would change from a string to an object"},
		{name: ".mixed[1]", value: "2", err: "from a string to a number"},
		{name: ".mixed[01]", value: "2", err: "from a string to a number"},
		{name: ".e", value: " true", err: "from a number to a boolean"},
		{name: ".mixed[0]", value: "2"},
		{name: ".mixed[2]", value: "2"},
		{name: ".s", value: "y"},
		{name: ".b", value: "false"},
		{name: ".n", value: "1.5"},
		{name: ".n", value: `"1"`},
		{name: ".n", value: "[]"},
		{name: ".n", value: "{}"},
		{name: ".n", value: "null"},
		{name: ".z", value: "1"},
		{name: ".z.inner", value: "1"},
	} {
		t.Run(c.name+"="+c.value, func(t *testing.T) {
			field, err := content.ParseField(c.name)
			require.NoError(t, err)

			err = CheckField([]byte(data), field, c.name, c.value)
			if c.err != "" {
				assert.ErrorContains(t, err, c.err)
				return
			}
			assert.NoError(t, err)
		})
	}
}

func TestCheckFieldDoesNotDecodeTheWholeValue(t *testing.T) {
	const replicas = 10_000
	data := []byte(`{"replicas":[` + strings.Repeat(`{"state":"active"},`, replicas) + `{}],"version":1}`)
	field, err := content.ParseField(".version")
	require.NoError(t, err)

	allocations := testing.AllocsPerRun(1, func() { err = CheckField(data, field, ".version", "two") })
	require.ErrorContains(t, err, "from a number to a string", "CheckField")
	assert.Less(t, int(allocations), replicas, "allocations of CheckField")
}
