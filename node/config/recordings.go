package config

import (
	"errors"
	"io/fs"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/node/config/textfile"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/module/recording"
)

// Recordings says where recordings are stored, and for how long.
type Recordings struct {
	Store        Store
	S3           S3Access
	MaxAge       Period
	MaxSize      Size
	LinkLifetime Period
	Cameras      int      // beside the stage
	Adopt        []string // as catalog.Origin writes them

	MaxLinkLifetime Period // 0 for LinkLifetime
}

// Store is a folder, or a place in an S3 bucket. The zero value turns recording off.
type Store struct {
	Folder string

	Endpoint string // host or host:port of the S3 service
	Insecure bool   // HTTP instead of HTTPS
	Bucket   string
	Prefix   string // without slashes at its ends
}

// S3Access is what requests to S3 are signed with.
type S3Access struct {
	Region                             string // "": the service is asked
	Role                               string // "": the keys are used
	AccessKey, SecretKey, SessionToken HMACKey

	accessText, secretText, secretFile, tokenText, tokenFile string
}

// Off reports whether no store is named.
func (s Store) Off() bool { return s == Store{} }

// String returns the store as an operator writes it.
func (s Store) String() string {
	if s.Endpoint == "" {
		return s.Folder
	}
	u := url.URL{Scheme: "https", Host: s.Endpoint, Path: path.Join("/", s.Bucket, s.Prefix)}
	if s.Insecure {
		u.Scheme = "http"
	}
	return u.String()
}

var storeSetting = accessor{
	set: func(c *Config, values []string) []error {
		parse := func(text string) (Store, error) { return parseStore(text, c.home) }
		return single(func(c *Config) *Store { return &c.Recordings.Store }, parse).set(c, values)
	},
	get: func(c *Config) []string { return []string{c.Recordings.Store.String()} },
}

var (
	urlLike    = regexp.MustCompile(`(?i)://|^(https?|s3|file):`)
	bucketName = regexp.MustCompile(`^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$`)
)

// parseStore does not repeat a URL in its error, because it may hold credentials.
func parseStore(text, home string) (Store, error) {
	const want = "a folder, or a URL with the endpoint, such as https://s3.example.org/bucket/prefix"
	switch {
	case module.MeansOff(text):
		return Store{}, nil
	case module.MeansAll(text):
		return Store{}, invalid(quote(text)+" names no store", want)
	case !urlLike.MatchString(text):
		folder, err := parsePath(text, home)
		return Store{Folder: folder}, err
	}
	u, err := url.Parse(text)
	if err != nil || !isHTTPURL(u) {
		return Store{}, invalid("it is not an HTTP URL", want)
	}
	bucket, prefix, _ := strings.Cut(strings.Trim(u.Path, "/"), "/")
	switch {
	case u.User != nil:
		return Store{}, invalid("the URL has a user name or password", "them in --recordings-s3-access-key and --recordings-s3-secret-key-file")
	case u.RawQuery != "" || u.Fragment != "":
		return Store{}, invalid("the URL has a query or a fragment", want)
	case bucket == "":
		return Store{}, invalid("the URL's path names no bucket", want)
	case !bucketName.MatchString(bucket) || strings.Contains(bucket, ".."):
		return Store{}, invalid(quote(bucket)+" is not the name of a bucket", "3 to 63 of a-z, 0-9, dots and hyphens")
	case prefix != "" && (!fs.ValidPath(prefix) || prefix == "."):
		return Store{}, invalid("the prefix has an empty part, . or ..", want)
	}
	return Store{Endpoint: strings.ToLower(u.Host), Insecure: u.Scheme == "http", Bucket: bucket, Prefix: prefix}, nil
}

func parseLinkLifetime(text string) (Period, error) {
	p, err := ParsePeriod(text)
	if err == nil && p == 0 {
		return 0, invalid("links always expire", "a period such as 7d")
	}
	return p, err
}

func parseCameras(text string) (int, error) {
	n, err := strconv.ParseUint(text, 10, 8)
	if err != nil || n > 9 {
		return 0, invalid("a grid has at most nine tiles", "a number from 0 to 9")
	}
	return int(n), nil
}

var ffmpegSetting = accessor{
	set: func(c *Config, values []string) []error {
		switch text := values[len(values)-1]; {
		case module.MeansOff(text):
			return nil
		case module.MeansAll(text): // true and yes are programs too
			return []error{invalid("it is not a switch", "ffmpeg, or its path")}
		}
		return pathValue(func(c *Config) *string { return &c.FFmpeg }).set(c, values)
	},
	get: func(c *Config) []string { return []string{c.FFmpeg} },
}

// parseStreamHost returns host or host:port in lower case, with an IPv6 address in brackets. It does not repeat the text
// in its error, because a pasted URL holds a stream key.
func parseStreamHost(text string) (string, error) {
	if ip, err := netip.ParseAddr(strings.Trim(text, "[]")); err == nil && ip.Is6() && ip.Zone() == "" {
		return "[" + ip.String() + "]", nil
	}
	host, err := parsePeer(text)
	if err != nil || strings.Contains(host, "%") {
		return "", invalid("it is not a host", "host or host:port without a scheme, path or wildcard, such as a.rtmps.youtube.com")
	}
	return strings.ToLower(host), nil
}

func (c *Config) checkRecordings(bad map[string]bool, report report) {
	r := &c.Recordings
	c.checkS3(bad, report)
	if r.Store.Folder != "" {
		if info, err := os.Stat(r.Store.Folder); err == nil && !info.IsDir() {
			report("recordings", r.Store.Folder+" is not a folder", "")
		} else if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) { // the service's user may see more
			report("recordings", err.Error(), "a folder")
		}
	}
	c.checkRecordRules(bad, report)
	switch {
	case bad["ffmpeg"]:
	case c.FFmpeg != "":
		if _, err := exec.LookPath(c.FFmpeg); err != nil {
			report("ffmpeg", err.Error(), "the path of the ffmpeg program")
		}
	case len(c.StreamHosts) > 0:
		c.warnUnused("this node has no --ffmpeg", "stream-hosts")
	}
}

func (c *Config) checkRecordRules(bad map[string]bool, report report) {
	limit, usual := c.Recordings.MaxLinkLifetime, c.Recordings.LinkLifetime
	if limit != 0 && limit < usual && !c.inherits {
		report("recordings-link-max-lifetime", "it is below --recordings-link-lifetime", "at least "+usual.String())
	}
	if c.Recordings.Store.Off() && !c.inherits && !bad["recordings"] {
		c.warnUnused("--recordings is off", "recordings-max-age", "recordings-max-size", "recordings-link-lifetime",
			"recordings-link-max-lifetime", "recordings-cameras", "recordings-adopt")
		for _, rule := range []module.Setting{recording.Setting, module.SettingRecordRequired} {
			if c.Modules.Get(rule) != "" {
				report(rule.Name, "recordings need a store", "--recordings FOLDER as well")
			}
		}
	}
}

const (
	s3Role         = "recordings-s3-role"
	s3AccessKey    = "recordings-s3-access-key"
	s3SecretKey    = "recordings-s3-secret-key"    //nolint:gosec // a name
	s3SessionToken = "recordings-s3-session-token" //nolint:gosec // a name
)

func parseS3Role(text string) (string, error) {
	role := strings.ToLower(text)
	switch {
	case module.MeansOff(text):
		return "", nil
	case !slices.Contains([]string{"instance", "container", "web-identity"}, role):
		return "", invalid(quote(text)+" is not a source of credentials", "instance, container or web-identity; the role's ARN goes into AWS_ROLE_ARN")
	}
	return role, nil
}

func parseRecordingOrigin(text string) (string, error) {
	text = strings.ToLower(text)
	fingerprint, domain, marked := strings.Cut(text, "@")
	if !marked {
		domain = text
	}
	if !isHostname(domain) || marked && new(identity.Fingerprint).UnmarshalText([]byte(fingerprint)) != nil {
		return "", invalid("it is not the origin of recordings", "FINGERPRINT@DOMAIN or DOMAIN, as atoll doctor prints it")
	}
	return text, nil
}

func (c *Config) checkS3(bad map[string]bool, report report) {
	keys := []string{s3AccessKey, s3SecretKey, s3SecretKey + "-file", s3SessionToken, s3SessionToken + "-file"}
	store, s := c.Recordings.Store, &c.Recordings.S3
	id, secret, token := s.accessText, s.secretText, s.tokenText
	s.accessText = ""
	s.secretText = ""
	s.tokenText = ""
	hasKeys := c.Given(s3AccessKey) && (c.Given(s3SecretKey) || c.Given(s3SecretKey+"-file"))
	switch {
	case bad["recordings"], bad[s3Role], c.inherits && (store.Off() || !hasKeys && s.Role == ""):
		return
	case store.Endpoint == "":
		c.warnUnused("--recordings is not an S3 URL", append(keys, "recordings-s3-region", s3Role)...)
		return
	case s.Role != "":
		c.warnUnused("--"+s3Role+" is set", keys...)
	case !hasKeys:
		report("recordings", "S3 needs credentials", "--"+s3AccessKey+" and --"+s3SecretKey+"-file as well, or --"+s3Role)
		return
	default:
		s.AccessKey = HMACKey(id)
		s.SecretKey = c.s3Secret(s3SecretKey, "a secret access key", secret, s.secretFile, report)
		s.SessionToken = c.s3Secret(s3SessionToken, "a session token", token, s.tokenFile, report)
	}
	if host := (&url.URL{Host: store.Endpoint}).Hostname(); store.Insecure && !(Addr{Host: host}).isLoopback() {
		c.Warnings = append(c.Warnings, c.where("recordings")+": recordings travel unencrypted; use https")
	}
}

// s3Secret returns the value of a setting or of its -file form, and nil if neither is given.
func (c *Config) s3Secret(name, what, text, file string, report report) HMACKey {
	switch inFile := name + "-file"; {
	case c.Given(name) && c.Given(inFile):
		report(name, "--"+inFile+" is also set", "one of them")
		return nil
	case c.Given(inFile):
		name = inFile
		contents, ok := c.readable(name, file, report)
		if !ok {
			return nil
		}
		c.warnIfWorldReadable(c.where(name), file)
		text, _ = textfile.Text(contents) // what is not text is not a key either
	case !c.Given(name):
		return nil
	case c.where(name) == "--"+name:
		c.Warnings = append(c.Warnings, "--"+name+": every user of this machine can see it in the process list; use --"+inFile)
	}
	text = textfile.Value(text)
	if text == "" || strings.ContainsAny(text, "\r\n") {
		report(name, "it is not "+what, "it alone on one line")
	}
	return HMACKey(text)
}

// warnUnused warns of those of the settings that were given.
func (c *Config) warnUnused(why string, names ...string) {
	for _, name := range names {
		if c.Given(name) {
			c.Warnings = append(c.Warnings, c.where(name)+": not used, "+why)
		}
	}
}
