package api

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"
)

func TestErrorsAreUncachedJSONWithAFixedStatus(t *testing.T) {
	for code, status := range map[Code]int{
		"invalid": 400, "unauthorized": 401, "forbidden": 403, "insecure": 403, "quota": 403, "not_found": 404, "name_taken": 409, "name_in_use": 409,
		"outdated_nodes": 409, "changed": 412, "too_large": 413, "rate_limited": 429, "unavailable": 503, "full": 507,
	} {
		w := httptest.NewRecorder()
		WriteError(w, fmt.Errorf("internal: %w", code.Errorf("why")))
		want := http.Header{"Content-Type": {"application/json"}, "X-Content-Type-Options": {"nosniff"}, "Cache-Control": {"no-store"}}
		if status == 401 {
			want.Set("WWW-Authenticate", "Bearer")
		}
		equal(t, "header", w.Header(), want)
		equal(t, "response", fmt.Sprint(w.Code, w.Body), fmt.Sprintf(`%d {"error":{"code":%q,"message":"why"}}`+"\n", status, code))
	}
}

func TestRoutesNameTheirMethods(t *testing.T) {
	s, w := New(Config{}), httptest.NewRecorder()
	s.ServeHTTP(w, httptest.NewRequest(http.MethodPut, RoomsPath, nil))
	equal(t, "refusal", fmt.Sprint(w.Code, " ", w.Header().Get("Allow")), "405 GET, POST")
	equal(t, "patterns", strings.ReplaceAll(strings.Join(s.Patterns(), ", "), RoomsPath, "~"),
		"DELETE ~/{id}, GET /api/v1/invitation, GET ~, GET ~/{id}, GET ~/{id}/invitation.ics, PATCH ~/{id}, POST ~, POST ~/{id}/revoke")
}

func TestBadBodiesAreExplained(t *testing.T) {
	for want, body := range map[string]io.Reader{
		"the body is incomplete":                    iotest.ErrReader(io.ErrUnexpectedEOF),
		"want one JSON object as the body":          strings.NewReader("null"),
		`unknown or read-only field "id"`:           strings.NewReader(`{"id":1}`),
		"co_hosts: want an array":                   strings.NewReader(`{"co_hosts":1}`),
		"controls: want an object":                  strings.NewReader(`{"controls":1}`),
		"recordings_need_login: want true or false": strings.NewReader(`{"recordings_need_login":1}`),
	} {
		equal(t, "error", fmt.Sprint(ReadJSON(httptest.NewRequest(http.MethodPost, "/", body), new(Edit))), want)
	}
}
