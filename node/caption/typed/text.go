package typed

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// Zoom's convention names the carriage return, and programs send any of these.
var lineBreaks = strings.NewReplacer("\r\n", "\n", "\r", "\n", "\u2028", "\n", "\u2029", "\n")

// joined puts a space between two pieces, unless the second is punctuation or both are of a script without spaces.
func joined(line, piece string) string {
	last, _ := utf8.DecodeLastRuneInString(line)
	first, _ := utf8.DecodeRuneInString(piece)
	isDense := func(r rune) bool {
		return unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Thai) || strings.ContainsRune("ー、，", r)
	}
	if line == "" || unicode.Is(unicode.Terminal_Punctuation, first) || isDense(last) && isDense(first) {
		return line + piece
	}
	return line + " " + piece
}

func endsSentence(piece string) bool {
	last, _ := utf8.DecodeLastRuneInString(piece)
	return unicode.Is(unicode.Sentence_Terminal, last)
}

// window is the last post. Some programs roll their captions: each post has the last few lines again, and one more word.
type window struct {
	text      string
	isRolling bool
}

// news returns what a post adds to the last one.
func (w *window) news(text string) string {
	last := *w
	*w = window{text: text}
	for tail := last.text; strings.TrimSpace(tail) != ""; _, tail, _ = strings.Cut(tail, "\n") {
		rest, repeats := strings.CutPrefix(text, tail)
		next, _ := utf8.DecodeRuneInString(rest)
		switch isAtSpace := strings.HasSuffix(tail, " ") || unicode.IsSpace(next); {
		case !repeats, strings.HasSuffix(tail, "\n"):
		case !last.isRolling && (rest == "" || !isAtSpace): // "no", and then "no" or "no, never"
		case !isAtSpace && unicode.In(next, unicode.Letter, unicode.Digit): // "a", and then "and"
		default:
			w.isRolling = true
			return rest
		}
	}
	return text
}
