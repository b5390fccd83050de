package work

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReadJSONTasksDoesNotLeakFieldsOfOneTaskIntoOthers(t *testing.T) {
	t.Parallel()
	s := submission{Tags: []string{"gpu"}, After: []string{"x"}}
	tasks, err := s.readJSONTasks(strings.NewReader(`{} {"tags":["cpu"],"after":["y"]} {}`))
	require.NoError(t, err)
	got := ""
	for _, task := range tasks {
		got += fmt.Sprint(task.Tags, task.After, ",")
	}
	assert.Equal(t, "[gpu] [x],[cpu] [y],[gpu] [x],", got, "tags and dependencies of the three tasks")
}

func TestReadJSONTasksExplainsInvalidInput(t *testing.T) {
	t.Parallel()
	for input, want := range map[string]string{
		`{"id":"a","payload":3}`: `the field "payload" has the wrong type: got number, want a string`,
		`{"payload":{"a":1}}`:    `the field "payload" has the wrong type: got object, want a string`,
		`{"id":7}`:               `the field "id" has the wrong type: got number, want a string`,
		`{"payload_b64":true}`:   `the field "payload_b64" has the wrong type: got bool, want a base64 string`,
		`{"payload_b64":"?"}`:    `the field "payload_b64" is not valid base64`,
		`{"priority":"1"}`:       `the field "priority" has the wrong type: got string, want an integer`,
		`{"tries":1.5}`:          `the field "tries" has the wrong type: got number 1.5, want an integer`,
		`{"tags":"gpu"}`:         `the field "tags" has the wrong type: got string, want an array of strings`,
		`{"after":["a",2]}`:      `the field "after" has the wrong type: got number, want an array of strings`,
		`{"name":"a"}`:           `unknown field "name"`,
		`[{"id":"a"}]`:           `expected one JSON object per line, got a JSON array`,
		`"a"`:                    `expected one JSON object per line, got a JSON string`,
		`{id:1}`:                 `invalid JSON: invalid character 'i'`,
		`{"id":"a"`:              `unexpected EOF`,
	} {
		_, err := new(submission).readJSONTasks(strings.NewReader("{}\n" + input))
		assert.ErrorContains(t, err, "task number 2 on stdin: "+want, "reading %s", input)
	}
}
