// Package render formats command results. A command describes its result once as a [View], such as a [Table] or a
// [Record], and a [Printer] writes it as text, JSON, YAML, a bordered table or wide text. Commands and formats are
// therefore independent of each other.
//
// On a terminal, text output has headings, colour and relative times, and control bytes are escaped. In a
// pipe it has the same rows, one per line, with tab-separated cells. JSON and YAML contain all fields in the
// same order, with "data" for UTF-8 and "data_b64" for other bytes.
//
// The package never contacts ZooKeeper, reads no environment variables and writes only to Printer.Out.
package render
