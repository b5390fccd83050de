# Compressed values keep their format, and only a plain file becomes a value.

- promise: A compressed value keeps the zlib header that Solr looks for.
  file: internal/ops/content/unpack.go
  old: 'packed[1] = u.stored[1]'
  new: '_ = u.stored[1]'
  package: ./internal/ops/content
  test: TestPackKeepsTheCompressionFormat

- promise: A compressed value keeps the trailer that Solr needs.
  file: internal/ops/content/unpack.go
  old: 'if u.hasSolrTrailer {'
  new: 'if false {'
  package: ./internal/ops/content
  test: TestPackWritesSolrsTrailerOnlyIfTheValueHadOne

- promise: A compressed value never loses unknown trailing bytes.
  file: internal/ops/content/unpack.go
  old: 'if len(trailer) > 0 &&'
  new: 'if false &&'
  package: ./internal/ops/content
  test: TestUnpackRejectsValuesThatItCannotWriteBack

- promise: A compressed value that is corrupt is not taken for plain data.
  file: internal/ops/content/unpack.go
  old: ' || hasUsualZlibHeader(data)'
  new: ''
  package: ./internal/ops/content
  test: TestUnpackRejectsValuesThatItCannotWriteBack

- promise: A compressed value beyond the limit is rejected.
  file: internal/ops/content/unpack.go
  old: 'if len(plain) > MaxDecoded {'
  new: 'if false {'
  package: ./internal/ops/content
  test: TestUnpackRejectsABombWithBoundedMemory

- promise: A value file is never a damaged export.
  file: cmd/internal/data/location/value_file.go
  old: ' || hasExportRecords(text)'
  new: ''
  package: ./cmd/internal/data/location
  test: TestDamagedExportsAreRecognized

- promise: A value file has the name of its znode.
  file: cmd/internal/data/location/value_file.go
  old: ' || !l.isNamedLike(other)'
  new: ''
  package: ./cmd/internal/znode
  test: TestScript/cli/value_files

- promise: A value file is not downloaded as a directory.
  file: cmd/internal/znode/internal/transfer/download.go
  old: 'if kind == "" || '
  new: 'if true || '
  package: ./cmd/internal/znode
  test: TestScript/cli/value_files

- promise: The hint for a value file keeps the ensemble of its location.
  file: cmd/internal/data/location/plain_file.go
  old: 'other.Addressed(hint.With(path, hints.File(l.Path)))'
  new: 'hint.With(path, hints.File(l.Path))'
  package: ./cmd
  test: TestCommandsSuggestedByErrorMessagesCanBeRun/value_files
