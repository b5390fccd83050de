package display

// IsStructured reports whether an output format serializes the result's data instead of laying it out.
func IsStructured(format string) bool { return format == "json" || format == "yaml" }

// IsText reports whether an output format is the default layout or its wide variant.
func IsText(format string) bool { return format == "text" || format == "wide" }

// IsTextOrTable reports whether an output format is text or a table with borders. It is not the opposite of
// [IsStructured], because some commands have further formats, such as env and prometheus.
func IsTextOrTable(format string) bool { return IsText(format) || format == "table" }
