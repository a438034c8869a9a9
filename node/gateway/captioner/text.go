package captioner

import (
	"bytes"
	"errors"
	"io"
	"mime"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/atoll-mesh/atoll/node/caption/typed"
)

const byteOrderMark = "\ufeff"

// textTypes include what curl and Python's urllib call any body.
var textTypes = []string{"", "text/plain", "application/x-www-form-urlencoded", "application/octet-stream"}

func readText(w http.ResponseWriter, r *http.Request) (string, *refusal) {
	kind, parameters, _ := mime.ParseMediaType(r.Header.Get("Content-Type"))
	if coding := r.Header.Get("Content-Encoding"); !slices.Contains(textTypes, kind) || slices.Contains([]string{"gzip", "deflate", "br", "zstd"}, coding) {
		return "", &refusal{http.StatusUnsupportedMediaType, "want uncompressed text/plain"}
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, int64(len(byteOrderMark)+utf8.UTFMax*typed.MaxPostRunes)))
	if _, isTooLong := errors.AsType[*http.MaxBytesError](err); isTooLong {
		return "", tooLong
	} else if err != nil {
		return "", &refusal{http.StatusBadRequest, "the body is incomplete"}
	}
	text, no := decode(body, strings.ToLower(parameters["charset"]))
	return strings.TrimPrefix(text, byteOrderMark), no
}

// decode trusts the bytes more than a label of Latin-1, which is the default of several HTTP libraries.
func decode(body []byte, charset string) (string, *refusal) {
	var from encoding.Encoding
	switch {
	case charset == "utf-16be":
		from = unicode.UTF16(unicode.BigEndian, unicode.UseBOM)
	case charset == "utf-16", charset == "utf-16le", bytes.HasPrefix(body, []byte("\xff\xfe")), bytes.HasPrefix(body, []byte("\xfe\xff")):
		from = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	case !slices.Contains([]string{"", "utf-8", "utf8", "us-ascii", "iso-8859-1", "latin1", "windows-1252"}, charset):
		return "", &refusal{http.StatusUnsupportedMediaType, "want the charset UTF-8, UTF-16 or ISO-8859-1"}
	case utf8.Valid(withoutTornEnd(body)):
		return string(withoutTornEnd(body)), nil
	case strings.HasPrefix(charset, "utf"):
		return "", &refusal{http.StatusBadRequest, "the body is not UTF-8"}
	default:
		from = charmap.Windows1252
	}
	text, _ := from.NewDecoder().Bytes(body) // they replace what they cannot decode
	return string(text), nil
}

// withoutTornEnd drops half a character, which a program leaves that counts characters for Content-Length. The é of "café" in Latin-1 is none.
func withoutTornEnd(body []byte) []byte {
	start := max(len(body)-1, 0)
	for start > 0 && !utf8.RuneStart(body[start]) {
		start--
	}
	whole, end := body[:start], body[start:]
	if isUTF8 := utf8.RuneCount(whole) < len(whole) || len(end) > 1 || string(end) == "\xc3"; isUTF8 && !utf8.FullRune(end) {
		return whole
	}
	return body
}
