package transfer

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/tools/simnet"
)

const frameSize = 4 + 12 + maxFrame + 16

func TestFetch(t *testing.T) {
	content := bytes.Repeat([]byte("recording"), 20_000)
	for name, test := range map[string]struct {
		peer    string
		key     byte
		delay   time.Duration // before the peer sees the request
		failure error         // after the content
		alter   func([]byte) []byte
		ok      bool
	}{
		"intact":          {ok: true},
		"another node":    {peer: "other"},
		"another cluster": {key: 1},
		"stalled":         {delay: stallTimeout + time.Second},
		"source fails":    {failure: errors.New("disk")},
		"cut at a frame":  {alter: func(b []byte) []byte { return b[:2*frameSize] }},
		"frame left out":  {alter: func(b []byte) []byte { return b[frameSize:] }},
		"bit flipped":     {alter: func(b []byte) []byte { b[frameSize+100] ^= 1; return b }},
		"a proxy's page":  {alter: func([]byte) []byte { return []byte("<!doctype html>") }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				network := simnet.New(1)
				defer time.Sleep(time.Minute)
				defer network.Close()
				l, err := network.Host("10.0.0.1").Listen("tcp", ":80")
				if err != nil {
					t.Fatal(err)
				}
				server := Endpoint{Self: "holder" + test.peer, Keys: identity.FixedKeys(bytes.Repeat([]byte{test.key}, keySize))}
				open := func(_ context.Context, task []byte) (io.ReadCloser, error) {
					if string(task) != `"task"` {
						t.Errorf("task %s", task)
					}
					return io.NopCloser(io.MultiReader(bytes.NewReader(content), iotest.ErrReader(cmp.Or(test.failure, io.EOF)))), nil
				}
				go func() {
					_ = http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
						time.Sleep(test.delay)
						response := httptest.NewRecorder()
						server.Serve(response, r, open)
						body := response.Body.Bytes()
						if test.alter != nil {
							body = test.alter(body)
						}
						w.WriteHeader(response.Code)
						_, _ = w.Write(body)
					}))
				}()

				client := Endpoint{Keys: identity.FixedKeys(make([]byte, keySize)), Dial: network.Host("10.0.0.2").DialContext}
				var got []byte
				body, err := client.Fetch(t.Context(), "holder", []Route{{Origin: "http://10.0.0.1:81"}, {Origin: "http://10.0.0.1"}}, []byte(`"task"`))
				if err == nil {
					defer func() { _ = body.Close() }()
					got, err = io.ReadAll(body)
				}
				if (err == nil) != test.ok || !bytes.HasPrefix(content, got) || test.ok && !slices.Equal(got, content) {
					t.Errorf("got %d of %d bytes: %v", len(got), len(content), err)
				}
			})
		})
	}
}

func TestOldRequestIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := Endpoint{Self: "holder", Keys: identity.FixedKeys(make([]byte, keySize))}
		aead, err := newAEAD(e.Keys()[0])
		if err != nil {
			t.Fatal(err)
		}
		sealed := aead.Seal(nil, nil, []byte(`{"to":"holder","at":946684800,"key":"AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=","task":{}}`), nil)
		for _, fresh := range []bool{true, false} {
			if _, _, err := e.accept(httptest.NewRequest(http.MethodPost, Path, bytes.NewReader(sealed))); (err == nil) != fresh {
				t.Errorf("at %v: %v", time.Now(), err)
			}
			time.Sleep(maxSkew + time.Second)
		}
	})
}
