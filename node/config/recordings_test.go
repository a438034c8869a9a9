package config

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/config/portable"
)

const bucketURL = "https://s3.example.org/bucket"

func TestRecordingIsOffByDefault(t *testing.T) {
	c, err := load(nil, home, false)
	r := c.Recordings
	if err != nil || !r.Store.Off() || r.MaxAge != 0 || r.MaxSize != 0 || r.LinkLifetime != Period(7*day) || c.FFmpeg != "" || c.StreamHosts != nil {
		t.Errorf("%+v, %v", r, err)
	}
}

func TestStores(t *testing.T) {
	for text, want := range map[string]Store{
		"off":                           {},
		"~/films":                       {Folder: "/home/ann/films"},
		"./s3":                          {Folder: "./s3"},
		bucketURL + "/":                 {Endpoint: "s3.example.org", Bucket: "bucket"},
		"HTTP://[::1]:9000/b.c/a/b%20c": {Endpoint: "[::1]:9000", Insecure: true, Bucket: "b.c", Prefix: "a/b c"},
	} {
		got, err := parseStore(text, "/home/ann")
		if err != nil || got != want {
			t.Errorf("%s: %#v, %v", text, got, err)
		}
		if again, _ := parseStore(got.String(), ""); again != want {
			t.Errorf("%s is printed as %s", text, got)
		}
	}
}

func TestQuantities(t *testing.T) {
	for text, want := range map[string]Size{
		"500GB": 500e9, "500 gb": 500e9, "1.5 TiB": 3 << 39, "2Gi": 2 << 30, "10M": 10e6, "1\u00a0kB": 1000, "7 bytes": 7, "off": 0, "0": 0,
		"500": -1, "1,5GB": -1, "-1GB": -1, "0GB": -1, "GB": -1, "1e3GB": -1, "99999999PB": -1, "5 Gbit": -1, "": -1,
	} {
		got, err := parseSize(text)
		again, _ := parseSize(got.String())
		if (err != nil) != (want < 0) || err == nil && (got != want || again != want) {
			t.Errorf("size %q: %d, printed as %s, %v", text, int64(got), got, err)
		}
	}
	for text, want := range map[string]time.Duration{
		"30d": 30 * day, "30 Days": 30 * day, "1.5h": 90 * time.Minute, "1h30m": 90 * time.Minute, "1d 12h": 36 * time.Hour, "2w": 14 * day, "10y": 3650 * day,
		"5min": 5 * time.Minute, "2s": 2 * time.Second, "off": 0,
		"6m": -1, "6 M": -1, "6 months": -1, "1y6m": -1, "1 year 6 M": -1, "6m 2w": -1, "30": -1, "0d": -1, "-1d": -1, "500ms": -1, "1000y": -1,
	} {
		got, err := ParsePeriod(text)
		again, _ := ParsePeriod(got.String())
		if (err != nil) != (want < 0) || err == nil && (got != Period(want) || again != got) {
			t.Errorf("period %q: %v, printed as %s, %v", text, time.Duration(got), got, err)
		}
	}
}

func TestS3CredentialsAreReadAndNeverShown(t *testing.T) {
	const id, secret = "hiddenID", "hidden/secret+key"
	file := write(t, "windows", "\ufeff"+secret+"\r\n", 0o600)
	for _, given := range []struct{ args, environ []string }{
		{args: []string{"--recordings-s3-access-key", id, "--recordings-s3-secret-key-file", file}},
		{environ: []string{"ATOLL_RECORDINGS_S3_ACCESS_KEY=" + id, "ATOLL_RECORDINGS_S3_SECRET_KEY=" + secret}},
		{args: []string{"--config", write(t, "atoll.yaml", "recordings-s3-access-key: "+id+"\nrecordings-s3-secret-key: "+secret, 0o600)}},
	} {
		c, err := load(append(given.args, "--recordings", bucketURL), append(given.environ, home...), false)
		if s := c.Recordings.S3; err != nil || string(s.AccessKey) != id || string(s.SecretKey) != secret || c.Warnings != nil {
			t.Fatalf("%q: %v, %q", given, err, c.Warnings)
		}
		var shown strings.Builder
		if err := c.Print(&shown); err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&shown, "%+v", c.Recordings)
		if strings.Contains(shown.String(), id) || strings.Contains(shown.String(), secret) {
			t.Errorf("%q shows a credential:\n%s", given, &shown)
		}
	}
}

func TestStreamHosts(t *testing.T) {
	c, err := load([]string{"--ffmpeg", write(t, "ffmpeg", "", 0o700), "--stream-hosts", "A.example.org,b.example:1936", "--stream-hosts", "::1,[::1]:5,10.0.0.1"}, home, false)
	if want := []string{"a.example.org", "b.example:1936", "[::1]", "[::1]:5", "10.0.0.1"}; err != nil || !slices.Equal(c.StreamHosts, want) {
		t.Errorf("%q, %v", c.StreamHosts, err)
	}
}

func TestRecordingProblemsAndWarnings(t *testing.T) {
	file, program := write(t, "secret", "hidden", 0o600), write(t, "ffmpeg", "", 0o700)
	s3 := func(url string, more ...string) []string {
		return append([]string{"--recordings", url, "--recordings-s3-access-key", "hidden"}, more...)
	}
	for want, args := range map[string][]string{
		"a URL with the endpoint":  {"--recordings", "s3://hidden/prefix"},
		"not an HTTP URL":          {"--recordings", "https:/hidden/bucket"},
		"names no store":           {"--recordings", "true"},
		"user name or password":    {"--recordings", "https://a:hidden@s3.example.org/bucket"},
		"has a query":              {"--recordings", bucketURL + "?key=hidden"},
		"names no bucket":          {"--recordings", "https://bucket.s3.example.org"},
		"not the name of a bucket": {"--recordings", "https://s3.example.org/My_Bucket"},
		"an empty part":            {"--recordings", bucketURL + "/a/../b"},
		"is not a folder":          {"--recordings", file},
		"needs credentials":        s3(bucketURL),
		"is also set":              s3(bucketURL, "--recordings-s3-secret-key", "hidden", "--recordings-s3-secret-key-file", file),
		"alone on one line":        s3(bucketURL, "--recordings-s3-secret-key-file", write(t, "ini", "[default]\nkey=hidden", 0o600)),
		"in the process list":      s3(bucketURL, "--recordings-s3-secret-key", "hidden"),
		"travel unencrypted":       s3("http://s3.example.org/bucket", "--recordings-s3-secret-key-file", file),
		"is not an S3 URL":         s3("folder"),
		"--recordings is off":      {"--recordings-max-age", "30d"},
		"at most nine tiles":       {"--recordings-cameras", "10"},
		"at least 7d":              {"--recordings-link-max-lifetime", "1d"},
		"links always expire":      {"--recordings-link-lifetime", "off"},
		"the ffmpeg program":       {"--ffmpeg", file},
		"without a scheme":         {"--ffmpeg", program, "--stream-hosts", "rtmp://a.example/live/hidden"},
		"it is not a host":         {"--ffmpeg", program, "--stream-hosts", "*.example"},
	} {
		c, err := load(args, home, false)
		if got := fmt.Sprint(err, c.Warnings); !strings.Contains(got, want) || strings.Contains(got, "hidden") || strings.Contains(got, "\n") {
			t.Errorf("%q: got %s, want %s", args, got, want)
		}
	}
}

func TestS3RolesAreOnlyByChoice(t *testing.T) {
	aws := append([]string{"AWS_ROLE_ARN=a", "AWS_WEB_IDENTITY_TOKEN_FILE=b", "AWS_ACCESS_KEY_ID=c", "AWS_SECRET_ACCESS_KEY=d"}, home...)
	if _, err := load([]string{"--recordings", bucketURL}, aws, false); err == nil {
		t.Error("the environment has turned a role on")
	}
	for role, valid := range map[string]bool{"instance": true, "container": true, "Web-Identity": true, "off": false, "on": false, "arn:aws:iam::1:role/a": false} {
		c, err := load([]string{"--recordings", bucketURL, "--recordings-s3-role", role}, home, false)
		if (err == nil) != valid {
			t.Errorf("%s: %v", role, err)
		}
		if !valid {
			continue
		}
		inherited, _, err := Resolve(c.Source().Values, portable.Overrides{}, nil)
		if r := inherited.Recordings; err != nil || r.Store.Off() || r.S3.Role != strings.ToLower(role) {
			t.Errorf("%s is inherited as %+v: %v", role, r, err)
		}
	}
}

func TestS3SessionToken(t *testing.T) {
	keys := append([]string{"ATOLL_RECORDINGS=" + bucketURL, "ATOLL_RECORDINGS_S3_ACCESS_KEY=a", "ATOLL_RECORDINGS_S3_SECRET_KEY=b"}, home...)
	for _, token := range []string{"ATOLL_RECORDINGS_S3_SESSION_TOKEN=hunter2", "ATOLL_RECORDINGS_S3_SESSION_TOKEN_FILE=" + write(t, "token", "hunter2\r\n", 0o600)} {
		c, err := load(nil, append(keys, token), false)
		var shown strings.Builder
		_ = c.Print(&shown)
		if fmt.Fprintf(&shown, "%+v", c.Recordings); err != nil || string(c.Recordings.S3.SessionToken) != "hunter2" || strings.Contains(shown.String(), "hunter2") {
			t.Errorf("%s: %v", token, err)
		}
	}
}

func TestPublicURL(t *testing.T) {
	for text, want := range map[string]string{
		"HTTPS://A.example:443/": "https://a.example", "http://[::1]:81/a/b/": "http://[::1]:81/a/b", "https://a.example:": "https://a.example",
		"a.example": "", "https://u:p@a.example": "", "https://a.example/?a": "", "https://a.example/#a": "", "https://a.example/../a": "", "https://*.example": "",
	} {
		if got, err := parsePublicURL(text); got != want || (err == nil) != (want != "") {
			t.Errorf("%s: %q, %v", text, got, err)
		}
	}
}
