// Package render turns answers into output. A command describes its answer
// once, as a View; this package alone knows the formats: text, JSON, YAML, a
// drawn table, and wide text. A new command adds no code here, and a new
// format adds no code to any command.
//
// On a terminal an answer has headings, colour and relative times, and control bytes are escaped. In a pipe it
// has the same rows, one per line, with tabs between cells. JSON and YAML have every known field in the same
// order, with "data" for UTF-8 and "data_b64" for other bytes.
//
// The package knows nothing of ZooKeeper, reads no environment and writes only to Printer.Out.
package render
