package deploy

import (
	"bufio"
	"encoding/json"
	"encoding/xml"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/cascade/identity"
	geodns "github.com/atoll-mesh/atoll/geo/dns"
)

var block = regexp.MustCompile("(?ms)^ *```([a-z]*)\n(.*?)^ *```$")

// kinds has the check for each kind of fenced block.
var kinds = map[string]func(t *testing.T, text string){
	"sh":   checkShell,
	"yaml": checkSettings,
	"json": checkJSON,
	"xml":  checkXML,
	"html": checkXML,
	"console": func(t *testing.T, text string) {
		for line := range strings.Lines(text) {
			if command, ok := strings.CutPrefix(line, "$ "); ok {
				checkShell(t, command)
			} else if line[0] == '{' {
				checkJSON(t, line)
			}
		}
	},
	"http": func(t *testing.T, text string) {
		_, err := http.ReadRequest(bufio.NewReader(strings.NewReader(text)))
		must(t, err)
		_, body, _ := strings.Cut(text, "\n\n")
		checkJSON(t, body)
	},
	"values": func(t *testing.T, text string) {
		load(t, text, nil, render(t, inline(t, text)).nodeOf(t))
	},
	"zone": func(t *testing.T, text string) {
		zone := dns.NewZoneParser(strings.NewReader(text), "", "")
		for _, ok := zone.Next(); ok; _, ok = zone.Next() {
		}
		must(t, zone.Err())
	},
	"records": func(t *testing.T, text string) {
		_, err := geodns.Records("meet.example.org", text)
		must(t, err)
	},
	"nft":    nil, // TestFirewallOfTheManual in tools/lab has nft
	"nginx":  nil, // TestProxyOfTheManual in tools/lab has nginx
	"python": nil, // the page's e2e/long/xmpp.test.ts has slixmpp
	"text":   nil, // diagrams, formats and output
}

// TestExamples checks every fenced block by its kind. Only the diagrams of a package's README may have none.
func TestExamples(t *testing.T) {
	found := map[string]int{}
	for path, text := range manual(t) {
		for _, b := range block.FindAllStringSubmatch(text, -1) {
			found[b[1]]++
			if check, known := kinds[b[1]]; check != nil {
				t.Run(path, func(t *testing.T) { check(t, b[2]) })
			} else if !known && (b[1] != "" || strings.HasPrefix(path, "deploy/") || path == "README.md") {
				t.Errorf("%s: a block of unknown kind %q: %s", path, b[1], b[2])
			}
		}
	}
	if found["sh"] < 20 || found["yaml"] < 3 || found["zone"] < 2 || found["records"] < 1 {
		t.Errorf("only %v", found)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func checkXML(t *testing.T, text string) {
	for decoder := xml.NewDecoder(strings.NewReader(text)); ; {
		_, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			return
		}
		must(t, err)
	}
}

func checkJSON(t *testing.T, text string) { must(t, json.Unmarshal([]byte(text), new(any))) }

var (
	// token matches a comment, a redirection, an operator or a word of the shell.
	token      = regexp.MustCompile(`#.*|\d?[<>]+ *[^\s;|&()]*|[\n;|&()]|(?:'[^']*'|"[^"]*"|[^\s;|&()'"])+`)
	assignment = regexp.MustCompile(`^[A-Z_]+=`)
	quotation  = regexp.MustCompile(`'([^']*)'|"([^"]*)"`)
)

// checkShell parses a script, and checks its commands of atoll and make. It runs none of them.
func checkShell(t *testing.T, script string) {
	parser := exec.CommandContext(t.Context(), "sh", "-n") // not with -c, whose script older versions of dash run despite -n
	parser.Stdin = strings.NewReader(script)
	if out, err := parser.CombinedOutput(); err != nil {
		t.Errorf("%s: %s", script, out)
	}
	var environ, words []string
	for _, word := range token.FindAllString(strings.ReplaceAll(script, "\\\n", " ")+"\n", -1) {
		switch {
		case word[0] == '#' || strings.IndexAny(strings.TrimLeft(word, "012"), "<>") == 0:
		case strings.Contains("\n;|&()", word):
			checkCommand(t, environ, words)
			environ, words = nil, nil
		case len(words) == 0 && assignment.MatchString(word):
			environ = append(environ, quotation.ReplaceAllString(word, "$1$2"))
		case word == "--" || word == "sudo" || word == "do": // the command follows
			words = nil
		default:
			words = append(words, quotation.ReplaceAllString(word, "$1$2"))
		}
	}
}

func checkCommand(t *testing.T, environ, words []string) {
	switch {
	case len(words) < 2:
	case words[0] == "make":
		for _, word := range words[1:] {
			if !assignment.MatchString(word) && !regexp.MustCompile(`(?m)^`+regexp.QuoteMeta(word)+`:`).MatchString(read(t, "../Makefile")+read(t, "../tools/tests.mk")) {
				t.Errorf("make has no target %s", word)
			}
		}
	case filepath.Base(words[0]) != "atoll":
	case words[1] == "run" || words[1] == "check":
		t.Run("settings", func(t *testing.T) {
			root := exampleRoot(t, "")
			args := slices.DeleteFunc(slices.Clone(words[2:]), func(arg string) bool { return arg == "--print" && words[1] == "check" })
			for i, arg := range args {
				if filepath.IsAbs(arg) {
					args[i] = root + arg
				}
			}
			t.Chdir(root + "/etc/atoll")
			load(t, strings.Join(words, " "), args, environ)
		})
	default:
		run(t, 0, append(words[1:], "--help")...) // the parser refuses an unknown flag or argument before it prints the help
	}
}

// absolutePath matches the start of an absolute path that is a YAML value or an item of a list.
var absolutePath = regexp.MustCompile(`((?:[:,-] +|\[ *)["']?)/`)

func checkSettings(t *testing.T, settings string) {
	root := exampleRoot(t, settings)
	load(t, settings, []string{"--config", root + "/etc/atoll/atoll.yaml", "--secret-file", root + "/etc/atoll/secret"}, nil)
}

// exampleRoot returns a folder with the settings and the files that examples name, so that no result depends on what is installed.
func exampleRoot(t *testing.T, settings string) string {
	t.Helper()
	root := t.TempDir()
	const logo, app = `<svg xmlns="http://www.w3.org/2000/svg"/>`, "opt/jitsi/usr/share/jitsi-meet/"
	for name, text := range map[string]string{
		"etc/atoll/atoll.yaml":         absolutePath.ReplaceAllString(settings, "${1}"+root+"/"),
		"etc/atoll/directory-password": "x",
		"etc/atoll/eab-key":            strings.Repeat("x", 44),
		"etc/atoll/fullchain.pem":      "certificate",
		"etc/atoll/privkey.pem":        "key",
		"etc/atoll/office.png":         "\x89PNG\r\n\x1a\n\x00\x00\x00\rIHDR\x00\x00\x00\x01\x00\x00\x00\x01\x08\x06\x00\x00\x00\x1f\x15\xc4\x89", // the header of one pixel
		"etc/atoll/cy.json":            `{"Join": "Ymuno"}`,
		"etc/atoll/our-german.json":    `{"Join": "Beitreten"}`,
		"etc/atoll/logo.svg":           logo,
		"etc/atoll/openid-secret":      "x",
		"etc/atoll/s3-secret-key":      "x",
		"etc/atoll/secret":             identity.NewSecret().Reveal(),
		"etc/atoll/speech-key":         "x",
		"etc/atoll/sip-password":       "x",
		"run/secrets/sip/password":     "x",
		"etc/atoll/token-secret":       strings.Repeat("x", 32),
		"etc/atoll/webhook-secret":     webhookSecret,
		"usr/bin/ffmpeg":               "",
		"var/lib/atoll/accounts":       "",
		"data/node/accounts":           "",
		"files/logo.svg":               logo,
		"run/secrets/hooks/secret":     webhookSecret,
		"run/atoll/s3-secret-key":      "x",
		"run/atoll/token-secret":       strings.Repeat("x", 32),
		app + "index.html":             "",
	} {
		path, mode := filepath.Join(root, name), fs.FileMode(0o600)
		if filepath.Dir(name) == "usr/bin" {
			mode = 0o700
		}
		must(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), mode)))
	}
	return root
}
