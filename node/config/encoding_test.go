package config

import (
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/google/go-cmp/cmp"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// encodeUTF16 encodes text as UTF-16 with a byte-order mark.
func encodeUTF16(order binary.AppendByteOrder, text string) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
		out = order.AppendUint16(out, unit)
	}
	return string(out)
}

func replace(pairs ...string) func(string) string { return strings.NewReplacer(pairs...).Replace }

// forms are the ways in which editors save a text file. An empty refusal means that the file is read like the clean
// one; otherwise the error must contain it.
var forms = map[string]struct {
	save    func(string) string
	refusal string
}{
	"clean":                 {replace(), ""},
	"byte-order mark":       {func(s string) string { return "\ufeff" + s }, ""},
	"UTF-16, little":        {func(s string) string { return encodeUTF16(binary.LittleEndian, s) }, ""},
	"UTF-16, big":           {func(s string) string { return encodeUTF16(binary.BigEndian, s) }, ""},
	"UTF-16 and CRLF":       {func(s string) string { return encodeUTF16(binary.LittleEndian, replace("\n", "\r\n")(s)) }, ""},
	"CRLF":                  {replace("\n", "\r\n"), ""},
	"CR":                    {replace("\n", "\r"), ""},
	"no last line end":      {strings.TrimSpace, ""},
	"empty lines":           {replace("\n", "\n\n \u00a0\n"), ""},
	"spaces at line ends":   {replace("\n", "  \n"), ""},
	"odd spaces at the end": {replace("\n", "\u00a0\u2009\n"), ""},
	"zero width at the end": {replace("\n", "\u200b\n"), ""},
	"comments":              {func(s string) string { return "# Für uns\n" + s + "# Ende\n" }, ""},
	"UTF-16 without mark":   {func(s string) string { return encodeUTF16(binary.LittleEndian, s)[2:] }, "UTF-16 without a byte-order mark"},
	"UTF-16, cut":           {func(s string) string { return encodeUTF16(binary.LittleEndian, s) + "x" }, "broken UTF-16"},
	"UTF-32":                {func(s string) string { return "\xff\xfe\x00\x00" + s }, "UTF-32"},
	"rich text":             {func(s string) string { return `{\rtf1\ansi ` + s + "}" }, "rich text"},
}

func TestSettingsFileEncodings(t *testing.T) {
	clean := "region: eu\ndata: /srv/a\u00a0ö # ü\nnode-url: 'https://a.example'\norigins:\n- https://b.example\n- \"https://c.example\"\n"
	all := map[string]struct {
		save    func(string) string
		refusal string
	}{
		"odd spaces after keys":     {replace(": ", ":\u00a0"), ""},
		"odd spaces before lines":   {replace("\n- ", "\n\u00a0\u202f-\u00a0"), ""},
		"odd spaces after quotes":   {replace("'\n", "'\u00a0\n", "\"\n", "\"\u00a0# c\n"), ""},
		"an odd space before #":     {replace(" #", "\u00a0#"), "the space before # is not a plain space"},
		"Latin-1":                   {replace("ö", "\xf6", "ü", "\xfc"), "not valid UTF-8"},
		"Latin-1 in a comment only": {replace("ü", "\xfc"), ""},
	}
	for name, form := range forms {
		all[name] = form
	}
	for name, form := range all {
		t.Run(name, func(t *testing.T) {
			c, err := load([]string{"--config", write(t, "atoll.yaml", form.save(clean), 0o600)}, home, false)
			if form.refusal != "" {
				if err == nil || !strings.HasPrefix(err.Error(), "atoll.yaml") || !strings.Contains(err.Error(), form.refusal) {
					t.Errorf("error %v, want one with %q", err, form.refusal)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			got := append(texts(c.Origins), c.Region, c.Data, c.NodeURL.String())
			if diff := cmp.Diff([]string{"https://b.example", "https://c.example", "eu", "/srv/a\u00a0ö", "https://a.example"}, got); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestSecretFileEncodings(t *testing.T) {
	secret := identity.NewSecret()
	letters := strings.TrimPrefix(secret.Reveal(), "atoll1-")
	around := func(before, after string) func(string) string {
		return func(s string) string { return before + strings.TrimSpace(s) + after + "\n" }
	}
	all := map[string]struct {
		save    func(string) string
		refusal string
	}{
		"quotes":               {around(`"`, `"`), ""},
		"single quotes":        {around(`'`, `'`), ""},
		"curly quotes":         {around("“", "”"), ""},
		"backticks":            {around("`", "`"), ""},
		"upper case":           {strings.ToUpper, ""},
		"a capital":            {replace("atoll1", "Atoll1"), ""},
		"upper-case prefix":    {replace("atoll1", "ATOLL1"), ""},
		"a long hyphen":        {replace("-", "–"), ""},
		"odd spaces around":    {around("\u00a0\u200b", "\u3000"), ""},
		"zero width inside":    {replace("-", "-\u200b"), ""},
		"cut":                  {func(s string) string { return s[:40] }, "was it truncated?"},
		"letters swapped":      {func(s string) string { return s[:7] + letters[1:] + letters[:1] }, "checksum"},
		"nothing":              {func(string) string { return "" }, "the secret is empty"},
		"comments alone":       {func(string) string { return "# here\n" }, "the secret is empty"},
		"twice":                {func(s string) string { return s + s }, "more than the secret"},
		"on two lines":         {func(s string) string { return s[:30] + "\n" + s[30:] }, "more than the secret"},
		"a comment beside it":  {around("", " # ours"), "more than the secret"},
		"the variable's name":  {around("ATOLL_SECRET=", ""), "more than the secret"},
		"as kubectl shows it":  {func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }, "base64 -d"},
		"without its prefix":   {replace("atoll1-", ""), "must begin with"},
		"another's letters":    {replace("atoll1-", "atoll1-é"), "want 58"},
		"a password, not ours": {func(string) string { return "swordfish" }, "must begin with"},
	}
	for name, form := range forms {
		all[name] = form
	}
	for name, form := range all {
		t.Run(name, func(t *testing.T) {
			c, err := load([]string{"--secret-file", write(t, "secret", form.save(secret.Reveal()+"\n"), 0o600)}, home, false)
			if form.refusal == "" && (err != nil || c.Secret != secret) {
				t.Errorf("misread: %v", err)
			}
			if form.refusal != "" && (err == nil || !strings.Contains(err.Error(), form.refusal)) {
				t.Errorf("error %v, want one with %q", err, form.refusal)
			}
			if err != nil && strings.Contains(err.Error(), letters[:20]) {
				t.Errorf("the secret is shown: %v", err)
			}
		})
	}
}

func TestValuesFromTheEnvironmentMayHaveQuotes(t *testing.T) { // docker --env-file leaves them
	c, err := load(nil, append(slices.Clone(home), `ATOLL_DATA="/srv/atoll"`, `ATOLL_ORIGINS='https://a.example, https://b.example'`), false)
	if err != nil || c.Data != "/srv/atoll" || len(c.Origins) != 2 {
		t.Errorf("%q, %v, %v", c.Data, c.Origins, err)
	}
}
