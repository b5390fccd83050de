package mutation

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/zooctl/zooctl/internal/ops/content"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// maxSetAttempts limits how often Set starts over because other clients create and delete the znode.
const maxSetAttempts = 8

// The reasons why an update refuses the result of an edit.
var (
	ErrDamaged       = errtext.New(content.ErrEncoding, "the command has damaged the compressed value; the znode is unchanged")
	ErrUnknownBinary = errtext.New(content.ErrNotText, "the value is neither text nor compressed with gzip, zlib or zstd; the znode is unchanged")
)

// Set replaces the data of a znode. It fails unless the znode has the given version or version is [ops.Any].
// If create is true, a missing znode is created together with its parents.
func (g *Gate) Set(path string, data []byte, version int32, create bool) (stat ops.Stat, err error) {
	t := &transaction{writes: []wire.MultiOp{ops.SetOp(path, data, version)}, createParents: create}
	t.change = change{subject: path, setValuePath: path}
	g.prepareSingleWrite(&t.change)
	if t.draft == nil && isBlank(data) { // the program that produces the value may have failed
		t.draft, t.savesOnly = &journal.Draft{}, isPublicValue
	}

	if g.needsConfirmation(false) {
		err := g.Do(func(ctx context.Context, conn *ops.Conn) error {
			old, _, err := conn.Get(ctx, path)
			oldText := excerpt(old)
			if errors.Is(err, ops.ErrNoAuth) { // the session may still have the permission to write
				oldText, err = "an unreadable value", nil
			}
			t.promptDescription = fmt.Sprintf("replaces %s by %s at %s in %s", oldText, excerpt(data), path, g.Ensemble)
			return err
		})
		if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return stat, err
		}
	}

	created := false
	err = g.commit(t, func(ctx context.Context, conn *ops.Conn, writes []wire.MultiOp) (err error) {
		for attempt := 1; ; attempt++ {
			stat, err = conn.Set(ctx, path, data, writes[0].Version)
			if !create || !errors.Is(err, ops.ErrNoNode) || attempt == maxSetAttempts {
				g.preserveContainerValue(ctx, conn, path, stat)
				return err
			}

			// If another client creates the znode first, start over.
			_, err = conn.Create(ctx, path, data, ops.CreateOptions{Parents: true})
			if !errors.Is(err, ops.ErrNodeExists) {
				created = err == nil
				return err
			}
		}
	})

	if created {
		_ = g.Do(func(ctx context.Context, conn *ops.Conn) error { // the write has succeeded in any case
			stat = StatAtCreation(ctx, conn, path, len(data))
			return nil
		})
	}
	return stat, err
}

// StatAtCreation returns the Stat with which the caller has just created a znode of the given size. It omits the
// later changes of other clients. The zxids and times are zero if the znode is gone or cannot be read: the write
// has succeeded, so that is no error.
func StatAtCreation(ctx context.Context, conn *ops.Conn, path string, size int) ops.Stat {
	now, _ := conn.Stat(ctx, path)
	return ops.Stat{
		Czxid:      now.Czxid,
		Mzxid:      now.Czxid,
		Pzxid:      now.Czxid,
		Ctime:      now.Ctime,
		Mtime:      now.Ctime,
		DataLength: int32(size),
	}
}

func isBlank(data []byte) bool { return len(bytes.TrimSpace(data)) == 0 }

// isPublicValue reports whether s has a value that everyone may read. A job that erases a secret must not leave
// a copy in the journal.
func isPublicValue(s *journal.State) bool {
	return s != nil && !isBlank(s.Data) && slices.ContainsFunc(s.ACL, func(a wire.ACL) bool {
		return a.Scheme == "world" && a.Perms&wire.PermRead != 0
	})
}

// excerpt quotes the beginning of a value for a confirmation prompt.
func excerpt(data []byte) string {
	const maxBytes = 60
	if len(data) <= maxBytes {
		return strconv.Quote(string(data))
	}
	return fmt.Sprintf("%q… (%d bytes)", data[:maxBytes], len(data))
}

// Update replaces the data of a znode with the result of edit. See [ops.Conn.Update]. It fails with [ErrDamaged] if
// edit corrupts a compressed value.
func (g *Gate) Update(path string, edit func([]byte) ([]byte, error)) (ops.Stat, error) {
	c := &change{}
	g.prepareSingleWrite(c)

	return g.update(path, c, asStored, func(old content.Unpacked, _ ops.Stat) ([]byte, error) {
		data, err := edit(old.Plain)
		if err == nil && content.IsDamagedCopy(old.Plain, data) {
			return nil, ErrDamaged
		}
		return data, err
	})
}

// UpdateDecompressed is like Update, but edit works on the decompressed value. See [content.Unpack].
//
// It fails with [ErrUnknownBinary] for a value that may be in another compression format. LZ4, for example, keeps words
// as plain bytes, which a filter would match. An error of edit takes precedence, because it is more specific.
func (g *Gate) UpdateDecompressed(path string, edit func([]byte) ([]byte, error)) (ops.Stat, error) {
	c := &change{}
	g.prepareSingleWrite(c)

	return g.update(path, c, content.Unpack, func(old content.Unpacked, _ ops.Stat) ([]byte, error) {
		data, err := edit(old.Plain)
		if err == nil && old.IsUnknownBinary() {
			return nil, ErrUnknownBinary
		}
		return data, err
	})
}

// asStored treats any value as uncompressed.
func asStored(data []byte) (content.Unpacked, error) { return content.Unpacked{Plain: data}, nil }

// Replace replaces the data of a znode that still has the czxid and version in seen.
func (g *Gate) Replace(path string, data []byte, seen ops.Stat) (ops.Stat, error) {
	return g.update(path, &change{draft: &journal.Draft{}}, asStored, func(_ content.Unpacked, now ops.Stat) ([]byte, error) {
		if now.Czxid != seen.Czxid || now.Version != seen.Version {
			return nil, ops.ErrBadVersion
		}
		return data, nil
	})
}

func (g *Gate) update(path string, c *change, unpack func([]byte) (content.Unpacked, error), edit func(content.Unpacked, ops.Stat) ([]byte, error)) (stat ops.Stat, err error) {
	c.subject = path
	c.setValuePath = path
	c.promptDescription = fmt.Sprintf("changes %s in %s", path, g.Ensemble)

	savesOnlyErasure := c.draft == nil
	attempts := 0
	c.write = func(ctx context.Context, conn *ops.Conn) (err error) {
		stat, err = conn.Update(ctx, path, func(old []byte, seen ops.Stat) ([]byte, error) {
			value, err := unpack(old)
			if err != nil {
				return nil, err
			}
			data, err := edit(value, seen)
			if err != nil {
				return nil, err
			}

			// As in Set, the program that produces the value may have failed. Each attempt has its own result.
			if savesOnlyErasure {
				g.restartUndo(c, isBlank(data))
			}

			data = value.Pack(data)
			if c.draft == nil {
				return data, nil
			}

			// If this reads a newer version than seen, the write fails and Update starts over.
			states, err := journal.Current(ctx, conn, path)
			isUnwanted := savesOnlyErasure && err == nil && !isPublicValue(states[0])

			// Saving makes a conflict more likely, so parallel jobs could run out of retries.
			attempts++
			if isUnwanted || c.toleratesReadError(ctx, err) || (c.scripted && attempts > maxSaveAttempts) {
				g.restartUndo(c, false)
				return data, nil
			}

			if err == nil && states[0] != nil {
				c.draft.Add(journal.Change{Path: path, Old: states[0], New: &journal.State{Data: data, ACL: states[0].ACL}})
				g.saveUndo(c)
			}
			return data, err
		})

		if err == nil {
			g.preserveContainerValue(ctx, conn, path, stat)
		}
		return g.discardIfFailed(c, err)
	}

	err = g.confirmAndApply(c)
	return stat, err
}

// restartUndo discards what the journal has about c. If save is true, c gets an empty draft. Otherwise the journal
// gets only a mark.
func (g *Gate) restartUndo(c *change, save bool) {
	if c.draft == nil && !save {
		return // the mark is already there
	}

	g.discardUndo(c)
	c.draft = nil
	if save {
		c.draft = &journal.Draft{}
	}
	g.saveUndo(c)
}
