// Command contents writes the third-party licence file and the SBOM for an executable. Run it in the checkout
// from which the executable was built:
//
//	go run ./scripts/release/contents PROGRAM LICENSES SBOM
package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/zooctl/zooctl/scripts/release/internal/linked"
)

func main() {
	if len(os.Args) != 4 {
		fmt.Fprintln(os.Stderr, "usage: contents PROGRAM LICENSES SBOM")
		os.Exit(64)
	}
	if err := write(os.Args[1], os.Args[2], os.Args[3]); err != nil {
		fmt.Fprintf(os.Stderr, "contents: %s: %v\n", os.Args[1], err)
		os.Exit(1)
	}
}

func write(programFile, licensesFile, sbomFile string) error {
	program, err := os.ReadFile(programFile)
	if err != nil {
		return err
	}

	licenses, err := linked.Licenses(program)
	if err != nil {
		return err
	}
	sbom, err := linked.SBOM(program)
	if err != nil {
		return err
	}

	return errors.Join(os.WriteFile(licensesFile, licenses, 0o644), os.WriteFile(sbomFile, sbom, 0o644))
}
