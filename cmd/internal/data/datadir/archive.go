package datadir

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"math"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/internal/text/errtext"
)

// Limits for unpacking an archive. By default, servers pad each log with up to 64 MiB of zeros. Padding is
// stored as holes in a sparse file, so it has separate limits.
const (
	maxEntries        = 100_000
	maxNameBytes      = 8 << 20   // total length of the data files' names
	maxExpansionRatio = 100       // ratio of unpacked size to archive size, not counting padding
	baseUnpackLimit   = 256 << 20 // bytes allowed in addition to that ratio
	maxPadding        = 1 << 30   // per file
	maxTotalPadding   = 32 << 30
)

// IsArchive reports whether file is a tar archive, with or without compression.
func IsArchive(file io.ReaderAt) bool {
	const magic, magicAt = "ustar", 257
	var start [magicAt + len(magic)]byte
	in, _ := decompress(io.NewSectionReader(file, 0, math.MaxInt64))
	_, _ = io.ReadFull(in, start[:]) // a short read fails the comparison below
	return string(start[magicAt:]) == magic
}

// unsupportedArchiveFormat returns the name of the file's format if it is a known but unsupported archive
// format, such as zip. Otherwise it returns "".
func unsupportedArchiveFormat(file io.ReaderAt) string {
	var start [6]byte
	_, _ = file.ReadAt(start[:], 0) // a short read fails the comparison below
	for magic, format := range map[string]string{
		"PK\x03\x04": "zip", "\xfd7zXZ\x00": "xz", "\x28\xb5\x2f\xfd": "zstd", "BZh": "bzip2", "7z\xbc\xaf\x27\x1c": "7z",
	} {
		if bytes.HasPrefix(start[:], []byte(magic)) {
			return format
		}
	}
	return ""
}

// unpacker copies the ZooKeeper data files in an archive into a single temporary file, the spool. Names from
// the archive are therefore never used to create files.
type unpacker struct {
	archivePath  string
	spool        *os.File
	spoolSize    int64 // current size of the spool
	bytesLeft    int64 // remaining budget for unpacked data, excluding padding
	paddingBytes int64
	nameBytes    int // total length of the stored files' names
	buffer       []byte
	dirs         map[string]*Dir
}

func openArchive(ctx context.Context, name string, file *os.File, size int64) (*Dir, error) {
	spool, err := localfile.CreateTemp()
	if err != nil {
		return nil, err
	}

	u := &unpacker{archivePath: name, spool: spool, bytesLeft: baseUnpackLimit + maxExpansionRatio*size, buffer: make([]byte, readBufferSize), dirs: make(map[string]*Dir)}
	in, _ := decompress(file)
	var d *Dir
	if err = u.unpack(ctx, in); err == nil {
		d, err = u.findDataDir()
	}
	if err != nil {
		_ = spool.Close() // the spool is being discarded
		return nil, archiveError(ctx, err)
	}
	d.spool = spool
	return d, nil
}

// archiveError converts a tar or decompression error to [ErrBadData]. It leaves file system errors and
// cancellation unchanged.
func archiveError(ctx context.Context, err error) error {
	_, unreadable := errors.AsType[*fs.PathError](err)
	switch {
	case unreadable || errors.Is(err, ErrBadData) || ctx.Err() != nil:
		return err
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errtext.New(ErrBadData, "the archive is truncated: copy it again")
	}
	return errtext.New(ErrBadData, "the archive is damaged: %v", err)
}

func (u *unpacker) unpack(ctx context.Context, in io.Reader) error {
	counted := &io.LimitedReader{R: in, N: math.MaxInt64} // used only to count the bytes read
	archive := tar.NewReader(counted)
	for range maxEntries {
		const blockBytes = 512
		before := counted.N
		h, err := archive.Next()
		switch {
		// The end marker is missing. archive/tar reports truncation between files as a clean EOF.
		case errors.Is(err, io.EOF) && before-counted.N < 2*blockBytes:
			return io.ErrUnexpectedEOF
		case errors.Is(err, io.EOF):
			// Read on to verify gzip's trailing checksum.
			_, err = io.Copy(io.Discard, io.LimitReader(in, baseUnpackLimit))
			return err
		case err != nil && !errors.Is(err, tar.ErrInsecurePath):
			return err
		case slices.Contains(strings.Split(h.Name, "/"), ".."):
			return errtext.New(ErrBadData, "the archive contains the unsafe path %.200q, which may escape its directory", h.Name)
		}

		u.bytesLeft -= before - counted.N // count headers too, since long names can make them large
		if err := u.add(ctx, h, archive); err != nil {
			return err
		}
	}
	return errtext.New(ErrBadData, "the archive has more than %d files: unpack it, and specify the data directory", maxEntries)
}

var errArchiveTooLarge = errtext.New(ErrBadData, "the unpacked archive exceeds the size limit: unpack it yourself, and specify the data directory")

// add processes one archive entry. It stores snapshots, logs and epoch files in the spool, and skips other
// files.
func (u *unpacker) add(ctx context.Context, h *tar.Header, content io.Reader) error {
	const maxPath = 4096
	dirPath, base := path.Split(path.Clean(h.Name))
	kind, zxid := parseName(base)
	wanted := (kind != "" || strings.HasPrefix(base, currentEpochFile) || base == acceptedEpochFile) && len(h.Name) <= maxPath

	switch {
	case u.bytesLeft < 0 || h.Size > u.bytesLeft+maxPadding:
		return errArchiveTooLarge
	case wanted && (h.Typeflag == tar.TypeSymlink || h.Typeflag == tar.TypeLink):
		return errtext.New(ErrBadData, "%.200q in the archive is only a link: create the archive with tar -h --hard-dereference to include the file's contents", h.Name)
	case !wanted || !h.FileInfo().Mode().IsRegular():
		return u.copy(ctx, content, false)
	}

	u.nameBytes += len(h.Name)
	if u.nameBytes > maxNameBytes {
		return errtext.New(ErrBadData, "the file names in the archive total more than %d MiB: unpack it, and specify the data directory", maxNameBytes>>20)
	}

	start := u.spoolSize
	if err := u.copy(ctx, content, true); err != nil {
		return err
	}

	dirPath = filepath.Join(u.archivePath, dirPath)
	if u.dirs[dirPath] == nil {
		u.dirs[dirPath] = &Dir{dataDir: dirPath, logDir: dirPath, archivedFiles: make(map[string]File)}
	}
	u.dirs[dirPath].archivedFiles[base] = File{Path: filepath.Join(dirPath, base), Zxid: zxid, Size: h.Size, section: io.NewSectionReader(u.spool, start, h.Size)}
	return nil
}

// copy consumes one file from the archive and enforces the size limits. If store is true, it appends the file
// to the spool, leaving holes for all-zero chunks.
func (u *unpacker) copy(ctx context.Context, content io.Reader, store bool) error {
	for zeros := int64(0); ctx.Err() == nil; {
		n, err := readChunk(content, u.buffer)

		isPadding := bytes.Count(u.buffer[:n], []byte{0}) == n
		if isPadding {
			zeros, u.paddingBytes = zeros+int64(n), u.paddingBytes+int64(n)
		} else {
			u.bytesLeft -= int64(n)
		}
		if u.bytesLeft < 0 || zeros > maxPadding || u.paddingBytes > maxTotalPadding {
			return errArchiveTooLarge
		}

		if store && !isPadding {
			if _, err := u.spool.WriteAt(u.buffer[:n], u.spoolSize); err != nil {
				return err
			}
		}
		if store {
			u.spoolSize += int64(n)
		}

		if errors.Is(err, io.EOF) {
			return u.spool.Truncate(u.spoolSize)
		} else if err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// readChunk is like io.ReadFull but returns r's error unchanged, so that the caller can distinguish io.EOF
// from truncated input.
func readChunk(r io.Reader, b []byte) (n int, err error) {
	for n < len(b) && err == nil {
		var more int
		more, err = r.Read(b[n:])
		n += more
	}
	return n, err
}

// findDataDir returns the data directory in the archive. The archive must hold the files of exactly one server.
func (u *unpacker) findDataDir() (*Dir, error) {
	var parts, regular []*Dir
	for _, dirPath := range slices.Sorted(maps.Keys(u.dirs)) {
		d := u.dirs[dirPath]
		for _, base := range slices.Sorted(maps.Keys(d.archivedFiles)) {
			kind, _ := parseName(base)
			d.addFile(kind, d.archivedFiles[base])
		}

		sortByZxid(d.snapshots)
		sortByZxid(d.logs)
		if d.empty() {
			continue
		}

		parts = append(parts, d)
		if filepath.Base(dirPath) == versionDir {
			regular = append(regular, d)
		}
	}

	if len(regular) > 0 { // ignore other directories, which are copies such as version-2.bak
		parts = regular
	}
	return combineServerDirs(parts, "unpack it, and name one")
}
