package captioner

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestBodiesAsProgramsSendThem(t *testing.T) {
	for _, c := range []struct{ contentType, body, want string }{
		{"text/plain", "Grüße 日本 😀", "Grüße 日本 😀"},
		{"", "", ""},
		{`Text/Plain; charset="UTF-8"`, "\ufeffé", "é"},
		{"application/x-www-form-urlencoded", "1+1=2 & 100%", "1+1=2 & 100%"},
		{"text/plain", "caf\xe9", "café"},
		{"text/plain; charset=windows-1252", "\x93\x80 5\x94", "“€ 5”"},
		{"text/plain; charset=ISO-8859-1", "café", "café"},
		{"text/plain", "\xff\xfeh\x00\xe9\x00", "hé"},
		{"text/plain; charset=utf-16", "\xfe\xff\x00h\x00\xe9", "hé"},
		{"text/plain; charset=utf-16", "h\x00\xe9\x00", "hé"},
		{"text/plain; charset=UTF-16BE", "\x00h\x00\xe9", "hé"},
		{"text/plain; charset=utf-16le", "h\x00\xe9\x00", "hé"},
		{"text/plain", "\xfe\xff\x00h\x00\xe9", "hé"},
		{"text/plain", "a日"[:3], "a"},
		{"text/plain", "\x80", "€"},
		{"text/plain", "café"[:4], "caf"},
		{"text/plain", "日本語"[:4], "日"},
		{"text/plain", strings.Repeat("😀", 1000), strings.Repeat("😀", 1000)},
		{"text/plain", strings.Repeat("😀", 1001), "413"},
		{"text/plain; charset=utf-8", "\xe9t\xe9", "400"},
		{"text/plain; charset=Shift_JIS", "\x93\xfa", "415"},
		{"application/json", `"a"`, "415"},
	} {
		r := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(c.body))
		r.Header.Set("Content-Type", c.contentType)
		got, no := readText(httptest.NewRecorder(), r)
		if no != nil {
			got = fmt.Sprint(no.status)
		}
		if got != c.want {
			t.Errorf("%.20q as %q is %.20q, want %.20q", c.body, c.contentType, got, c.want)
		}
	}
}
