package main

import (
	"archive/zip"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

func TestAssembledDistributionHasClientAndUsualLogLevel(t *testing.T) {
	jars, dist := t.TempDir(), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(jars, "zookeeper-3.10.0.jar"), nil, 0o600))

	require.NoError(t, assembleDistribution(dist, jars))
	assert.FileExists(t, filepath.Join(dist, "lib", "zookeeper-3.10.0.jar"))
	assert.Equal(t, filepath.Join(dist, "bin", "zkCli.sh"), findZkCli(dist), "the client's script")

	logging := must.Get(zip.OpenReader(filepath.Join(dist, "lib", "logging.jar")))(t)
	defer logging.Close()
	assert.Contains(t, string(must.Get(fs.ReadFile(logging, "logback-test.xml"))(t)), `<root level="INFO">`)

	assert.ErrorContains(t, assembleDistribution(t.TempDir(), filepath.Join(jars, "missing")), "make tools")
}
