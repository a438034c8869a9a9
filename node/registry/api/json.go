package api

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"reflect"
	"strings"
	"unicode/utf8"
)

// maxBodyBytes holds a room with the most co-hosts, and a ticket.
const maxBodyBytes = 64 << 10

// WriteJSON responds with a value.
func WriteJSON(w http.ResponseWriter, status int, value any) {
	header := w.Header()
	header.Set("Content-Type", "application/json")
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(value) // fails only when the client is gone
}

// ReadJSON decodes a request's body into a struct. An empty body changes nothing, and an unknown field is refused.
func ReadJSON(r *http.Request, into any) error {
	body, err := io.ReadAll(io.LimitReader(r.Body, maxBodyBytes+1))
	switch {
	case len(body) > maxBodyBytes:
		return TooLarge.Errorf("want a body of at most %d bytes", maxBodyBytes)
	case err != nil:
		return Invalid.Errorf("the body is incomplete")
	case !utf8.Valid(body): // the decoder would replace the bytes
		return Invalid.Errorf("want JSON in UTF-8")
	}
	body = bytes.TrimSpace(bytes.TrimPrefix(body, []byte("\ufeff")))
	if len(body) == 0 {
		return nil
	}
	if body[0] != '{' || !json.Valid(body) {
		return Invalid.Errorf("want one JSON object as the body")
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.DisallowUnknownFields()
	var mismatch *json.UnmarshalTypeError
	switch err := decoder.Decode(into); {
	case errors.As(err, &mismatch):
		return Invalid.Errorf("%.100s: want %s", mismatch.Field, jsonType(mismatch.Type))
	case err != nil:
		return Invalid.Errorf("%.200s", strings.Replace(strings.TrimPrefix(err.Error(), "json: "), "unknown field", "unknown or read-only field", 1))
	}
	return nil
}

func jsonType(t reflect.Type) string {
	switch t.Kind() {
	case reflect.String:
		return "a string"
	case reflect.Bool:
		return "true or false"
	case reflect.Slice:
		return "an array"
	case reflect.Map, reflect.Struct:
		return "an object"
	default:
		return "a number"
	}
}
