package linked

import (
	"bytes"
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/json"
	"fmt"
	"strings"
)

type component struct {
	Type    string `json:"type"`
	Name    string `json:"name"`
	Version string `json:"version"`
	PURL    string `json:"purl"`
	Hashes  []hash `json:"hashes,omitempty"`
}

type hash struct {
	Algorithm string `json:"alg"`
	Content   string `json:"content"`
}

func componentOf(kind, module, version string) component {
	return component{Type: kind, Name: module, Version: version, PURL: "pkg:golang/" + module + "@" + strings.ReplaceAll(version, "+", "%2B")}
}

// SBOM lists Go and the program's modules in CycloneDX format. It omits the timestamp and serial number so
// that the output is reproducible.
func SBOM(program []byte) ([]byte, error) {
	info, err := buildinfo.Read(bytes.NewReader(program))
	if err != nil {
		return nil, err
	}

	self := componentOf("application", info.Main.Path, info.Main.Version)
	self.Hashes = []hash{{"SHA-256", fmt.Sprintf("%x", sha256.Sum256(program))}}
	parts := []component{componentOf("library", "stdlib", strings.TrimPrefix(info.GoVersion, "go"))} // the name used by the Go vulnerability database
	for _, module := range info.Deps {
		parts = append(parts, componentOf("library", module.Path, module.Version))
	}

	return json.MarshalIndent(map[string]any{
		"bomFormat": "CycloneDX", "specVersion": "1.6", "version": 1,
		"metadata": map[string]any{"component": self}, "components": parts,
	}, "", "  ")
}
