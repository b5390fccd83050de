//go:build linux || darwin

package main

import (
	"bytes"
	"fmt"
	"html"
	"image/color"
	"strings"

	"charm.land/cvt"
	uv "github.com/charmbracelet/ultraviolet"
	"github.com/charmbracelet/x/ansi"
)

// The size of a character cell, in SVG units.
const (
	charWidth  = 8.4
	charHeight = 18
)

const (
	backgroundColour = "#14181f"
	textColour       = "#d5dae2"
)

// draw renders the screen as SVG.
func draw(screen *cvt.SafeEmulator) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="%.0f" height="%d" font-family="ui-monospace,Menlo,Consolas,monospace" font-size="14">`+"\n",
		columns*charWidth+24, rows*charHeight+24)
	b.WriteString(`<rect width="100%" height="100%" rx="8" fill="` + backgroundColour + `"/>` + "\n")

	for y := range rows {
		for x := 0; x < columns; {
			first := screen.CellAt(x, y)
			var text strings.Builder
			n := 0
			for x+n < columns {
				c := screen.CellAt(x+n, y)
				if !c.Style.Equal(&first.Style) {
					break
				}
				text.WriteString(c.Content)
				n += max(1, c.Width)
			}

			drawSpan(&b, first.Style, text.String(), x, y, n)
			x += n
		}
	}

	b.WriteString("</svg>\n")
	return b.Bytes()
}

// drawSpan draws a run of text in one style, which starts at cell (x, y) and is n columns wide.
func drawSpan(b *bytes.Buffer, style uv.Style, text string, x, y, n int) {
	front, back := cssColour(style.Fg, textColour), cssColour(style.Bg, backgroundColour)
	if style.Attrs&uv.AttrReverse != 0 {
		front, back = back, front
	}
	attributes := ""
	if style.Attrs&uv.AttrBold != 0 {
		attributes += ` font-weight="bold"`
	}
	if style.Attrs&uv.AttrFaint != 0 {
		attributes += ` opacity="0.6"`
	}

	left, top := 12+float64(x)*charWidth, 12+y*charHeight
	if back != backgroundColour {
		fmt.Fprintf(b, `<rect x="%.1f" y="%d" width="%.1f" height="%d" fill="%s"/>`+"\n", left, top, float64(n)*charWidth, charHeight, back)
	}
	if strings.TrimSpace(text) == "" {
		return
	}
	fmt.Fprintf(b, `<text x="%.1f" y="%d" fill="%s"%s xml:space="preserve" textLength="%.1f">%s</text>`+"\n",
		left, top+13, front, attributes, float64(n)*charWidth, html.EscapeString(text))
}

// ansiColours are the colours 0 to 15 of a terminal.
var ansiColours = []string{
	"#20262e", "#e06c75", "#98c379", "#d8b26e", "#61afef", "#c678dd", "#3a9fb0", "#c8ccd4",
	"#6b7482", "#ff8a93", "#b5e08f", "#f0cf8e", "#86c6ff", "#dba1f0", "#6fd3e0", "#ffffff",
}

// cssColour converts a terminal colour to CSS notation. It returns fallback if c is nil, which means the
// terminal's default colour.
func cssColour(c color.Color, fallback string) string {
	switch c := c.(type) {
	case nil:
		return fallback
	case ansi.BasicColor:
		return ansiColours[c]
	}
	r, g, b, _ := c.RGBA()
	return fmt.Sprintf("#%02x%02x%02x", r>>8, g>>8, b>>8)
}
