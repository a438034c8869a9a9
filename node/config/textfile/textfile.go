// Package textfile decodes text files in the encodings that editors save them in.
package textfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
)

var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// Text returns a file's contents as UTF-8 with \n line endings and without a byte-order mark. It decodes UTF-16 that
// has such a mark. The error names the format of any other file.
func Text(contents []byte) (string, error) {
	starts := func(mark string) bool { return bytes.HasPrefix(contents, []byte(mark)) }
	switch {
	case starts("\xff\xfe\x00\x00"), starts("\x00\x00\xfe\xff"):
		return "", errors.New("the file is UTF-32; save it as UTF-8")
	case starts("\xff\xfe"):
		return decodeUTF16(contents[2:], binary.LittleEndian)
	case starts("\xfe\xff"):
		return decodeUTF16(contents[2:], binary.BigEndian)
	case starts(`{\rtf`):
		return "", errors.New("the file is rich text (RTF); save it as plain text")
	case bytes.IndexByte(contents, 0) >= 0:
		return "", errors.New("the file is not plain text, or UTF-16 without a byte-order mark; save it as UTF-8")
	}
	return lineEnds.Replace(strings.TrimPrefix(string(contents), "\ufeff")), nil
}

func decodeUTF16(contents []byte, order binary.ByteOrder) (string, error) {
	units := make([]uint16, len(contents)/2)
	for i := range units {
		units[i] = order.Uint16(contents[2*i:])
	}
	runes := utf16.Decode(units)
	if len(contents)%2 != 0 || slices.Contains(runes, unicode.ReplacementChar) || slices.Contains(runes, 0) {
		return "", errors.New("the file is broken UTF-16; save it as UTF-8")
	}
	return lineEnds.Replace(string(runes)), nil
}

// Invisible reports whether a character has zero width. Users copy such characters from web pages and chats
// unknowingly.
func Invisible(r rune) bool { return r == '\u200b' || r == '\u2060' || r == '\ufeff' || r == '\u00ad' }

const quotes = `""''` + "``“”„“””‘’‚‘’’«»"

// Value trims all kinds of spaces, and one pair of quotes, from around text.
func Value(text string) string {
	text = trim(text)
	runes := []rune(text)
	if len(runes) < 2 {
		return text
	}
	pairs := []rune(quotes)
	for i := 0; i < len(pairs); i += 2 {
		if runes[0] == pairs[i] && runes[len(runes)-1] == pairs[i+1] {
			return trim(string(runes[1 : len(runes)-1]))
		}
	}
	return text
}

func trim(text string) string {
	return strings.TrimFunc(text, func(r rune) bool { return unicode.IsSpace(r) || Invisible(r) })
}
