package storage

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/atoll-mesh/atoll/tools/testfile"
)

// issuer is the metadata service, a container's agent, STS and an empty bucket.
type issuer struct {
	mu      sync.Mutex
	issued  int
	asked   int
	broken  bool
	session string // of the last request to the bucket
}

func (s *issuer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if strings.HasPrefix(r.URL.Path, "/media") {
		s.session = r.Header.Get("X-Amz-Security-Token")
		w.WriteHeader(http.StatusNotFound)
		return
	}
	s.asked++
	issue := func(format string) {
		s.issued++
		_, _ = fmt.Fprintf(w, format, s.issued, time.Now().Add(time.Hour).Format(time.RFC3339))
	}
	const asJSON = `{"Code":"Success","AccessKeyId":"a","SecretAccessKey":"b","Token":"session%d","Expiration":%q}`
	isMachine := r.Header.Get("X-Aws-Ec2-Metadata-Token") == "machine"
	switch {
	case s.broken:
		w.WriteHeader(http.StatusInternalServerError)
	case r.Method == http.MethodPut && r.URL.Path == "/latest/api/token":
		_, _ = fmt.Fprint(w, "machine")
	case isMachine && r.URL.Path == "/latest/meta-data/iam/security-credentials/":
		_, _ = fmt.Fprint(w, "recorder")
	case isMachine && strings.HasSuffix(r.URL.Path, "/recorder"), r.URL.Path == "/agent" && r.Header.Get("Authorization") == "pod":
		issue(asJSON)
	case r.PostFormValue("WebIdentityToken") == "pod" && r.PostFormValue("RoleArn") == "arn:recorder":
		issue(`<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleWithWebIdentityResult><Credentials>
			<AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey><SessionToken>session%d</SessionToken><Expiration>%s</Expiration>
			</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`)
	default:
		w.WriteHeader(http.StatusUnauthorized)
	}
}

// RoundTrip serves without a socket, in virtual time.
func (s *issuer) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	s.ServeHTTP(w, r)
	return w.Result(), nil
}

// setAWS replaces the machine's AWS variables. The metadata service is always the test's own.
func setAWS(t *testing.T, url string, variables ...string) {
	t.Helper()
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	token := filepath.Join(t.TempDir(), "token")
	testfile.WriteAll(t, token, "pod")
	for _, entry := range append(variables, "AWS_EC2_METADATA_SERVICE_ENDPOINT=$URL/") {
		name, value, _ := strings.Cut(entry, "=")
		t.Setenv(name, strings.NewReplacer("$URL", url, "$TOKEN", token).Replace(value))
	}
}

func TestCredentials(t *testing.T) {
	const agent, identity = fullURIVariable + "=$URL/agent", tokenFileVariable + "=$TOKEN"
	for name, test := range map[string]struct {
		cfg       S3
		variables []string
		want      string // the session, or a part of the error
	}{
		"keys ask nobody":  {S3{AccessKey: "a", SecretKey: "b"}, []string{agent, identity}, ""},
		"a session token":  {S3{AccessKey: "a", SecretKey: "b", SessionToken: "mine"}, nil, "mine"},
		"instance":         {S3{Role: Instance}, nil, "session1"},
		"ECS":              {S3{Role: Container}, []string{agent, "AWS_CONTAINER_AUTHORIZATION_TOKEN=pod"}, "session1"},
		"EKS":              {S3{Role: Container}, []string{agent, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE=$TOKEN"}, "session1"},
		"web identity":     {S3{Role: WebIdentity}, []string{identity, "AWS_ROLE_ARN=arn:recorder"}, "session1"},
		"no agent":         {S3{Role: Container}, nil, "neither"},
		"no token":         {S3{Role: WebIdentity}, nil, "is not set"},
		"the wrong source": {S3{Role: Instance}, []string{agent}, "want container"},
		"turned off":       {S3{Role: Instance}, []string{"AWS_EC2_METADATA_DISABLED=true"}, "DISABLED"},
	} {
		t.Run(name, func(t *testing.T) {
			mock := new(issuer)
			server := httptest.NewServer(mock)
			defer server.Close()
			setAWS(t, server.URL, test.variables...)
			cfg := test.cfg
			cfg.Endpoint, cfg.Insecure, cfg.Bucket, cfg.Region = server.Listener.Addr().String(), true, "media", "eu"
			s := must(OpenS3(cfg, func(ctx context.Context, network, address string) (net.Conn, error) {
				if address != cfg.Endpoint {
					return nil, errors.New("not the test's server")
				}
				return new(net.Dialer).DialContext(ctx, network, address)
			}))
			defer s.Close()
			_, err := s.Deleted(t.Context(), id)
			server.Close()
			if err == nil && mock.session != test.want || err != nil && (test.want == "" || !strings.Contains(err.Error(), test.want) || !passing(err)) {
				t.Errorf("session %q: %v", mock.session, err)
			}
			if (mock.asked > 0) != (test.want == "session1") {
				t.Errorf("%d requests for credentials", mock.asked)
			}
		})
	}
}

func TestRenewalOutlastsAnOutage(t *testing.T) {
	mock := new(issuer)
	server := httptest.NewServer(mock)
	defer server.Close()
	setAWS(t, server.URL)
	synctest.Test(t, func(t *testing.T) {
		creds := S3{Role: Instance}.credentials(mock)
		for _, step := range []struct {
			after  time.Duration
			broken bool
			want   string
		}{{0, false, "session1"}, {40, false, "session1"}, {10, true, "session1"}, {5, false, "session2"}, {61, true, ""}, {0, false, "session3"}} {
			time.Sleep(step.after * time.Minute)
			mock.broken = step.broken
			if value, err := creds.GetWithContext(nil); value.SessionToken != step.want {
				t.Fatalf("%+v: session %q, %v", step, value.SessionToken, err)
			}
		}
	})
}

func TestNoRoleFallsBackToAnother(t *testing.T) {
	setAWS(t, "http://issuer.test")
	wantError(t, errorOf(S3{Role: "other"}.provider()), "no such role")
	t.Setenv(relativeURIVariable, "/agent")
	wantError(t, errorOf(S3{Role: Instance}.provider()), "want container")
	t.Setenv(tokenFileVariable, "token")
	wantError(t, errorOf(S3{Role: Container}.provider()), "want web-identity")
}

func TestSTSIsAmazonsOnlyForABucketThere(t *testing.T) {
	setAWS(t, "http://issuer.test")
	for cfg, want := range map[S3]string{
		{Endpoint: "s3.test", Region: "eu"}:                  "https://s3.test",
		{Endpoint: "s3.amazonaws.com"}:                       "https://sts.amazonaws.com",
		{Endpoint: "s3.eu-west-1.amazonaws.com"}:             "https://sts.eu-west-1.amazonaws.com",
		{Endpoint: "s3.amazonaws.com", Region: "cn-north-1"}: "https://sts.cn-north-1.amazonaws.com.cn",
	} {
		equal(t, cfg.Endpoint, cfg.stsEndpoint(), want)
	}
	t.Setenv("AWS_ENDPOINT_URL_STS", "https://sts.test")
	equal(t, "named", testBucket.stsEndpoint(), "https://sts.test")
}

func TestRenewalIsDueAfterFourFifthsAndThenEvery30Seconds(t *testing.T) {
	setAWS(t, "http://issuer.test")
	synctest.Test(t, func(t *testing.T) {
		mock, start := new(issuer), time.Now()
		creds := S3{Role: Instance}.credentials(mock)
		var asked []time.Duration
		for _, second := range []time.Duration{0, 2879, 2880, 2909, 2910, 3590, 3599, 3600} {
			time.Sleep(second*time.Second - time.Since(start))
			mock.asked, mock.broken = 0, second > 0
			equal(t, "expired", errorOf(creds.GetWithContext(nil)) != nil, second == 3600)
			if mock.asked > 0 {
				asked = append(asked, second)
			}
		}
		equal(t, "the seconds of the requests", asked, []time.Duration{0, 2880, 2910, 3590, 3600})
	})
}

func TestRoleNeedsBothKeysWithinEightSeconds(t *testing.T) {
	setAWS(t, "http://issuer.test")
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		for answer, want := range map[string]string{
			`{"Code":"Success","AccessKeyId":"a"}`: "no keys", `{"Code":"Success","SecretAccessKey":"b"}`: "no keys", hangs: "deadline",
		} {
			mock := &service{faults: faults{"(token|/)$": "recorder", "recorder$": answer}}
			wantError(t, errorOf(S3{Role: Instance}.credentials(mock).GetWithContext(nil)), want)
		}
		equal(t, "waited", time.Since(start), 8*time.Second)
	})
}
