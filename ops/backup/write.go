package backup

import (
	"compress/gzip"
	"encoding/json"
	"io"

	"github.com/klauspost/compress/zstd"
)

// Format selects the encoding of an export file. The zero value is uncompressed JSON Lines.
type Format struct {
	YAML bool
	Zstd bool // compress with zstd
	Gzip bool // compress with gzip; ignored if Zstd is set
}

// writer encodes the records of an export file in one [Format].
type writer struct {
	writeRecord func(record) error
	finish      func() error
}

func newWriter(w io.Writer, f Format) (*writer, error) {
	out := writer{finish: func() error { return nil }}
	if f.Zstd {
		z, err := zstd.NewWriter(w, zstd.WithEncoderConcurrency(1))
		if err != nil {
			return nil, err
		}
		w, out.finish = z, z.Close
	} else if f.Gzip {
		z := gzip.NewWriter(w)
		w, out.finish = z, z.Close
	}

	if f.YAML {
		separator := ""
		out.writeRecord = func(r record) error {
			doc, err := appendYAML([]byte(separator), r)
			separator = "---\n"
			if err == nil {
				_, err = w.Write(doc)
			}
			return err
		}
		return &out, nil
	}

	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	out.writeRecord = func(r record) error { return enc.Encode(r) }
	return &out, nil
}
