package backup

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	utf16 "golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
	"golang.org/x/text/transform"
)

// maxPrompt is the most text before a backup that [Detect] takes for a prompt or a notice, and not for a document.
const maxPrompt = 1 << 10

// beginning matches a first line after [visible]. The command "atoll backup 1.txt" in a prompt is none.
var beginning = regexp.MustCompile(`atollbackup(\d{1,9})(?:\{|$)`)

// encodings has the widest first, because ASCII in a wide one also reads as a narrower one with NULs.
var encodings = []encoding.Encoding{
	utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM),
	utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM),
	utf16.UTF16(utf16.LittleEndian, utf16.IgnoreBOM),
	utf16.UTF16(utf16.BigEndian, utf16.IgnoreBOM),
	encoding.Nop,
}

// containers are formats in which people keep a backup.
var containers = []struct {
	offset            int
	signature, advice string
}{
	{0, "\x1f\x8b", "compressed with gzip; unpack it first"},
	{0, "BZh", "compressed with bzip2; unpack it first"},
	{0, "\xfd7zXZ", "compressed with xz; unpack it first"},
	{0, "\x28\xb5\x2f\xfd", "compressed with zstd; unpack it first"},
	{0, "7z\xbc\xaf", "a 7z archive; unpack it first"},
	{257, "ustar", "a tar archive; unpack it first"},
	{0, "PK\x03\x04", "a zip archive or an office document; unpack it, or save it as plain text"},
	{0, `{\rtf`, "rich text (RTF); save it as plain text"},
	{0, "YXRvbGwgYmFja3Vw", "in base64; decode it first"},
	{0, "age-encryption.org", "encrypted with age; decrypt it first"},
	{0, "-----BEGIN PGP MESSAGE", "encrypted with PGP; decrypt it first"},
}

// Detect reports whether a file begins as a backup of any version does, whole or not.
func Detect(file io.Reader) bool {
	t, err := findText(file)
	return err == nil && t.skipped <= maxPrompt
}

// text reads the visible characters of a backup from its second line on.
type text struct {
	*bufio.Reader

	version string
	skipped int // before the first line
}

func findText(file io.Reader) (*text, error) {
	in := bufio.NewReaderSize(file, bufferSize)
	start, err := in.Peek(bufferSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	for _, c := range containers {
		if bytes.HasPrefix(start[min(c.offset, len(start)):], []byte(c.signature)) {
			return nil, fmt.Errorf("the file is %s", c.advice)
		}
	}
	var decoded []byte
	for _, e := range encodings {
		decoder := transform.Chain(e.NewDecoder(), visible{})
		decoded, _, _ = transform.Bytes(decoder, start) // neither refuses any input
		match := beginning.FindSubmatchIndex(decoded)
		if match == nil {
			continue
		}
		characters := bufio.NewReaderSize(transform.NewReader(in, decoder), bufferSize)
		_, err := characters.Discard(match[3])
		return &text{characters, string(decoded[match[2]:match[3]]), match[0]}, err
	}
	if len(decoded) == 0 {
		return nil, errors.New("the file is empty")
	}
	return nil, errors.New("not a file that atoll backup has written, or its first line is truncated or damaged")
}

// isPlain reports whether a backup may have the character. Mail quotes lines with ">".
func isPlain(r rune) bool { return r > ' ' && r <= '~' && r != '>' }

// visible drops spaces, line ends, control and format characters and invalid bytes, and straightens quotation marks.
type visible struct{ transform.NopResetter }

func (visible) Transform(dst, src []byte, atEOF bool) (written, read int, _ error) {
	for read < len(src) {
		if len(dst)-written < utf8.UTFMax {
			return written, read, transform.ErrShortDst
		}
		if isPlain(rune(src[read])) {
			dst[written] = src[read]
			written++
			read++
			continue
		}
		if !atEOF && !utf8.FullRune(src[read:]) {
			return written, read, transform.ErrShortSrc
		}
		r, size := utf8.DecodeRune(src[read:])
		read += size
		switch {
		case unicode.Is(unicode.Quotation_Mark, r):
			written += copy(dst[written:], `"`)
		case size > 1 && r != utf8.RuneError && unicode.IsPrint(r):
			written += utf8.EncodeRune(dst[written:], r)
		}
	}
	return written, read, nil
}
