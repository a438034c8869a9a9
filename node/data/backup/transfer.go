package backup

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

const (
	// StreamQuery is the query parameter that asks a [Handler] for a stream.
	StreamQuery = "stream"
	// Timeout bounds a transfer.
	Timeout = 30 * time.Minute
	// stallTimeout bounds the transfer of a chunk.
	stallTimeout = 30 * time.Second

	secretFileHeader = "Atoll-Secret-File"
	streamType       = "application/vnd.atoll.backup-stream"
	messageType      = "application/octet-stream"
	maxMessage       = 1 << 30
)

// ErrAnotherSecret is returned by [Response.Decrypt] if none of the secrets is the node's.
var ErrAnotherSecret = errors.New("not the secret that the node uses")

// Handler serves encrypted backups, one at a time.
type Handler struct {
	Take       func() (*Backup, error)
	WriteTable func(io.Writer) error
	Secret     func() identity.Secret
	SecretFile string // absolute; "" if the secret is in no file of its own
	// OnSend is called before a backup is sent.
	OnSend func(*http.Request)
	Log    *slog.Logger

	once    sync.Once
	sending chan struct{}
}

func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h.once.Do(func() { h.sending = make(chan struct{}, 1) })
	select {
	case h.sending <- struct{}{}:
		defer func() { <-h.sending }()
	case <-time.After(2 * stallTimeout):
		http.Error(w, "the node is still sending another backup; try again later", http.StatusServiceUnavailable)
		return
	case <-r.Context().Done():
		return
	}
	b, err := h.Take()
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	h.OnSend(r)
	h.Log.Info("sending an encrypted backup through the admin API")
	send, contentType := h.sendMessage, messageType
	if r.URL.Query().Has(StreamQuery) {
		send, contentType = h.sendStream, streamType
	}
	w.Header().Set("Content-Type", contentType)
	w.Header().Set(secretFileHeader, (&url.URL{Path: h.SecretFile}).EscapedPath())
	if err := send(deadlineWriter{w, time.Now().Add(Timeout)}, b); err != nil {
		h.Log.Warn("a backup was not sent completely", "error", err) // what the client has does not decrypt
	}
}

func (h *Handler) sendStream(w io.Writer, b *Backup) error {
	salt := make([]byte, saltSize)
	_, _ = rand.Read(salt) // never fails
	chunks, err := newChunkCipher(h.Secret(), salt)
	if err != nil {
		return err
	}
	if _, err := w.Write(salt); err != nil {
		return err
	}
	stream := &encrypter{chunkCipher: chunks, out: w}
	if err := b.Encode(stream, h.WriteTable); err != nil {
		return err
	}
	return stream.flush()
}

// sendMessage measures the file first and encrypts it in place, so that it is in memory only once.
func (h *Handler) sendMessage(w io.Writer, b *Backup) error {
	aead, err := newMessageCipher(h.Secret())
	if err != nil {
		return err
	}
	var size counter
	if err := b.Encode(&size, h.WriteTable); err != nil {
		return err
	}
	file := bytes.NewBuffer(make([]byte, 0, size+bufferSize))
	if err := b.Encode(file, h.WriteTable); err != nil {
		return err
	}
	_, err = w.Write(aead.Seal(file.Bytes()[:0], nil, file.Bytes(), nil))
	return err
}

type counter int

func (c *counter) Write(p []byte) (int, error) {
	*c += counter(len(p))
	return len(p), nil
}

// deadlineWriter gives up on a client that stalls, or has not finished by the end.
type deadlineWriter struct {
	out http.ResponseWriter
	end time.Time
}

func (w deadlineWriter) Write(p []byte) (written int, _ error) {
	for chunk := range slices.Chunk(p, sealedSize) {
		deadline := time.Now().Add(min(stallTimeout, time.Until(w.end)))
		_ = http.NewResponseController(w.out).SetWriteDeadline(deadline) // not every writer has one
		n, err := w.out.Write(chunk)
		written += n
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

// Response is what a [Handler] sends.
type Response struct {
	SecretFile string // where the node says that its secret is; not authenticated

	start  []byte    // a whole message, or the salt and the first chunk
	stream io.Reader // the other chunks; nil for a message
}

// ReadResponse reads as much of the response of a [Handler] as it takes to try a secret.
func ReadResponse(r *http.Response) (response Response, err error) {
	response.SecretFile, _ = url.PathUnescape(r.Header.Get(secretFileHeader)) // only a hint
	size := int64(maxMessage)
	if r.Header.Get("Content-Type") == streamType {
		response.stream = r.Body
		size = saltSize + sealedSize
	}
	response.start, err = io.ReadAll(io.LimitReader(r.Body, size))
	if err != nil {
		return response, fmt.Errorf("%w: %w", errBrokenStream, err)
	}
	if len(response.start) < saltSize+tagSize {
		return response, errBrokenStream
	}
	return response, nil
}

// Decrypt returns the backup, completed with the secrets. It may be called again after [ErrAnotherSecret].
func (r Response) Decrypt(secrets []identity.Secret) (*Reader, error) {
	open := r.openMessage
	if r.stream != nil {
		open = r.openStream
	}
	for _, secret := range secrets {
		file, err := open(secret)
		if err != nil {
			continue
		}
		b, err := NewReader(file)
		if err != nil {
			return nil, err
		}
		for _, s := range secrets {
			b.Secrets = append(b.Secrets, s.Reveal())
		}
		return b, nil
	}
	return nil, ErrAnotherSecret
}

func (r Response) openMessage(secret identity.Secret) (io.Reader, error) {
	aead, err := newMessageCipher(secret)
	if err != nil {
		return nil, err
	}
	file, err := aead.Open(nil, nil, r.start, nil)
	return bytes.NewReader(file), err
}

func (r Response) openStream(secret identity.Secret) (io.Reader, error) {
	chunks, err := newChunkCipher(secret, r.start[:saltSize])
	if err != nil {
		return nil, err
	}
	file := &decrypter{chunkCipher: chunks, in: io.MultiReader(bytes.NewReader(r.start[saltSize:]), r.stream)}
	_, err = file.Read(nil) // decrypts the first chunk
	return file, err
}
