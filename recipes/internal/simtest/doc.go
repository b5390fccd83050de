// Package simtest runs the recipes in the simulator of internal/testutil/simtest, which documents the scenarios.
package simtest
