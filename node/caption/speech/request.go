package speech

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime/multipart"
	"net/http"
	"net/textproto"
	"net/url"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/atoll-mesh/atoll/node/caption"
	"github.com/atoll-mesh/atoll/node/caption/segment"
)

const (
	maxResponseBytes = 64 << 10
	maxMessageBytes  = 200
	// maxCharacterRate, per second, is twice that of fast speech. Whisper exceeds it when it repeats itself.
	maxCharacterRate = 40
)

// ResponseError is a response without a text. Its Error has none of the response, which might quote the speech.
type ResponseError struct {
	Status int
	// Message is what the server has said, as one plain line.
	Message string
}

func (e *ResponseError) Error() string {
	if e.Status == http.StatusOK {
		return "the response has no text"
	}
	return fmt.Sprintf("the response has the status %d", e.Status)
}

// IsRejection reports whether an error says that the same request would fail again, while another might succeed.
func IsRejection(err error) bool {
	e, ok := errors.AsType[*ResponseError](err)
	return ok && (e.Status == http.StatusBadRequest || e.Status == http.StatusRequestEntityTooLarge || e.Status == http.StatusUnprocessableEntity)
}

// post returns the text as the server has sent it.
func (c *Client) post(ctx context.Context, samples []int16, language string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	body, contentType := encodeForm(samples, c.server.Model, language)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.server.URL, body)
	if err != nil {
		return "", withoutURL(err)
	}
	request.Header.Set("Content-Type", contentType)
	request.Header.Set("User-Agent", "atoll/"+c.service.cfg.Version)
	request.Header["Idempotency-Key"] = nil // not sent; net/http then repeats the request if an idle connection was closed
	if c.server.Key != "" {
		request.Header.Set("Authorization", "Bearer "+c.server.Key)
	}
	response, err := c.http.Do(request)
	if err != nil {
		return "", withoutURL(err)
	}
	defer func() { _ = response.Body.Close() }()
	answer, err := io.ReadAll(io.LimitReader(response.Body, maxResponseBytes))
	if err != nil {
		return "", fmt.Errorf("read the response: %w", err)
	}
	var result struct{ Text *string }
	if response.StatusCode != http.StatusOK || json.Unmarshal(answer, &result) != nil || result.Text == nil {
		return "", &ResponseError{Status: response.StatusCode, Message: c.messageOf(answer)}
	}
	return *result.Text, nil
}

// withoutURL removes the URL from an error, because it may hold a token.
func withoutURL(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok {
		return e.Err
	}
	return err
}

// messageOf knows the errors of OpenAI and vLLM, of whisper.cpp, and of speaches.
func (c *Client) messageOf(answer []byte) string {
	var fields struct{ Error, Detail any }
	_ = json.Unmarshal(answer, &fields) // anything else is quoted as it is
	if nested, ok := fields.Error.(map[string]any); ok {
		fields.Error = nested["message"]
	}
	message, _ := fields.Error.(string)
	detail, _ := fields.Detail.(string)
	message = cmp.Or(message, detail, string(answer))
	if c.server.Key != "" {
		message = strings.ReplaceAll(message, c.server.Key, "(hidden)")
	}
	message = caption.Plain(message)
	return strings.ToValidUTF8(message[:min(len(message), maxMessageBytes)], "")
}

// encodeForm ignores the errors of its writers, which end in a buffer. It sends no prompt, which Whisper would repeat.
func encodeForm(samples []int16, model, language string) (_ *bytes.Buffer, contentType string) {
	body := new(bytes.Buffer)
	form := multipart.NewWriter(body)
	_ = form.WriteField("model", model)
	_ = form.WriteField("language", whisperLanguage(language))
	_ = form.WriteField("response_format", "json")
	file, _ := form.CreatePart(textproto.MIMEHeader{
		"Content-Disposition": {multipart.FileContentDisposition("file", "speech.wav")}, "Content-Type": {"audio/wav"},
	})
	size := uint32(2 * len(samples))
	for _, field := range []any{
		[]byte("RIFF"), 36 + size, []byte("WAVEfmt "), uint32(16),
		uint16(1), uint16(1), uint32(segment.Rate), uint32(2 * segment.Rate), uint16(2), uint16(16), // PCM, mono, 16 bits
		[]byte("data"), size,
	} {
		_ = binary.Write(file, binary.LittleEndian, field)
	}
	body.Grow(int(size) + 128)           // with the last boundary
	pcm := body.AvailableBuffer()[:size] // in place, which is several times as fast as binary.Write
	for i, x := range samples {
		binary.LittleEndian.PutUint16(pcm[2*i:], uint16(x))
	}
	_, _ = file.Write(pcm)
	_ = form.Close()
	return body, form.FormDataContentType()
}

// whisperCodes are the languages that Whisper knows by another code than browsers do.
var whisperCodes = map[string]string{"nb": "no", "fil": "tl", "cmn": "zh", "iw": "he", "jv": "jw"}

// whisperLanguage returns the code for a tag of BCP 47. Servers know no regions.
func whisperLanguage(tag string) string {
	code, _, _ := strings.Cut(strings.ToLower(tag), "-")
	return cmp.Or(whisperCodes[code], code)
}

// markers are how Whisper describes what is not speech: [BLANK_AUDIO] anywhere, and (music) or *laughs* as the whole text.
var markers = regexp.MustCompile(`\[[^\]]*\]|^\s*(\([^)]*\)\s*|\*[^*]*\*\s*)+$`)

// spoken returns what remains of a server's text for some samples without Whisper's inventions.
func spoken(text string, samples []int16) string {
	text = caption.Plain(markers.ReplaceAllString(text, " "))
	isWord := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsNumber(r) }
	if !strings.ContainsFunc(text, isWord) || float64(utf8.RuneCountInString(text)) > maxCharacterRate*segment.Duration(samples).Seconds() {
		return ""
	}
	return text
}
