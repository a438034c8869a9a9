package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

const (
	roleTimeout = 8 * time.Second
	// renewalPause follows a failure to renew credentials that are still valid.
	renewalPause = 30 * time.Second
)

// Role is a source of temporary credentials. Each reads the variables of AWS's own tools, and none falls back to another.
type Role string

// The roles.
const (
	Instance    Role = "instance"     // the machine's metadata service
	Container   Role = "container"    // the agent of ECS or of EKS Pod Identity
	WebIdentity Role = "web-identity" // a token file that STS accepts
)

const (
	tokenFileVariable   = "AWS_WEB_IDENTITY_TOKEN_FILE" //nolint:gosec // a name
	fullURIVariable     = "AWS_CONTAINER_CREDENTIALS_FULL_URI"
	relativeURIVariable = "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"
)

var errNoCredentials = errors.New("no credentials")

func (cfg S3) credentials(transport http.RoundTripper) *credentials.Credentials {
	if cfg.Role == "" {
		return credentials.NewStaticV4(cfg.AccessKey, cfg.SecretKey, cfg.SessionToken)
	}
	noRedirect := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return credentials.New(&renewal{cfg: cfg, client: &http.Client{Transport: transport, CheckRedirect: noRedirect}})
}

// provider fails if the environment lacks what the role needs, or would make the library choose another.
func (cfg S3) provider() (credentials.Provider, error) {
	hasToken, inContainer := os.Getenv(tokenFileVariable) != "", os.Getenv(fullURIVariable)+os.Getenv(relativeURIVariable) != ""
	switch {
	case cfg.Role == WebIdentity && hasToken:
		return &credentials.STSWebIdentity{STSEndpoint: cfg.stsEndpoint(), RoleARN: os.Getenv("AWS_ROLE_ARN"), GetWebIDTokenExpiry: readToken}, nil
	case cfg.Role == WebIdentity:
		return nil, errors.New(tokenFileVariable + " is not set")
	case hasToken:
		return nil, errors.New(tokenFileVariable + " is set; want web-identity")
	case cfg.Role == Container && inContainer:
		return &credentials.IAM{}, nil
	case cfg.Role == Container:
		return nil, errors.New("neither " + relativeURIVariable + " nor " + fullURIVariable + " is set")
	case inContainer:
		return nil, errors.New("AWS_CONTAINER_CREDENTIALS_... is set; want container")
	case strings.EqualFold(os.Getenv("AWS_EC2_METADATA_DISABLED"), "true"):
		return nil, errors.New("AWS_EC2_METADATA_DISABLED is set")
	case cfg.Role == Instance:
		return &credentials.IAM{Endpoint: strings.TrimSuffix(os.Getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), "/")}, nil
	}
	return nil, errors.New("there is no such role")
}

// readToken reads the file anew, because the kubelet replaces it.
func readToken() (*credentials.WebIdentityToken, error) {
	token, err := os.ReadFile(os.Getenv(tokenFileVariable))
	return &credentials.WebIdentityToken{Token: strings.TrimSpace(string(token))}, err
}

// stsEndpoint is AWS's only for a bucket at AWS. MinIO and Ceph serve STS beside S3.
func (cfg S3) stsEndpoint() string {
	service := url.URL{Scheme: "https", Host: cfg.Endpoint}
	region := cmp.Or(os.Getenv("AWS_REGION"), cfg.Region, s3utils.GetRegionFromURL(service))
	switch named := os.Getenv("AWS_ENDPOINT_URL_STS"); {
	case named != "":
		return named
	case !s3utils.IsAmazonEndpoint(service):
		if cfg.Insecure {
			service.Scheme = "http"
		}
		return service.String()
	case region == "":
		return credentials.DefaultSTSRoleEndpoint
	case strings.HasPrefix(region, "cn-"):
		return "https://sts." + region + ".amazonaws.com.cn"
	}
	return "https://sts." + region + ".amazonaws.com"
}

// renewal replaces a role's credentials after four fifths of their life, and keeps using them while that fails. The library orders its calls.
type renewal struct {
	cfg    S3
	client *http.Client
	value  credentials.Value
	due    time.Time
}

func (r *renewal) IsExpired() bool { return !time.Now().Before(r.due) }

func (r *renewal) Retrieve() (credentials.Value, error) { return r.RetrieveWithCredContext(nil) }

func (r *renewal) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	value, err := r.fetch()
	switch left := time.Until(r.value.Expiration); {
	case err == nil:
		r.value = value
		r.due = time.Now().Add(max(time.Until(value.Expiration)/5*4, time.Second))
	case left > 0:
		r.due = time.Now().Add(min(renewalPause, left))
	default:
		return credentials.Value{}, fmt.Errorf("%w from the role %s: %w", errNoCredentials, r.cfg.Role, err)
	}
	return r.value, nil
}

func (r *renewal) fetch() (credentials.Value, error) {
	provider, err := r.cfg.provider()
	if err != nil {
		return credentials.Value{}, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), roleTimeout)
	defer cancel()
	value, err := provider.RetrieveWithCredContext(&credentials.CredContext{Client: r.client, Context: ctx})
	if err == nil && (value.AccessKeyID == "" || value.SecretAccessKey == "") { // requests would go unsigned
		err = errors.New("the answer has no keys")
	}
	return value, err
}
