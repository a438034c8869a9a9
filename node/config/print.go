package config

import (
	"fmt"
	"io"
	"log/slog"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"text/tabwriter"
)

// Print writes every setting with its effective value and its source, as a settings file. It never shows a secret.
func (c *Config) Print(w io.Writer) error {
	table := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, s := range settings {
		from := "default"
		if c.Given(s.name) {
			from = strings.TrimSuffix(c.where(s.name), ": "+s.name)
		}
		value := ""
		if !s.isSecret {
			value = strings.Join(s.get(c), ",")
		}
		line := s.name + ": " + yamlText(value)
		switch {
		case s.isSecret && c.Given(s.name):
			line = "# " + s.name + ": (hidden)"
		case value == "" && s.defaultHelp == "":
			line = "# " + s.name + ":"
		case value == "":
			line = "# " + s.name + ": " + s.defaultHelp
		}
		if _, err := fmt.Fprintf(table, "%s\t# %s\n", line, from); err != nil {
			return err
		}
	}
	return table.Flush()
}

var plainYAML = regexp.MustCompile(`^[\w./:]([\w./:@-]*[\w./@-])?$`)

// yamlText quotes a value that YAML would otherwise misread.
func yamlText(value string) string {
	if plainYAML.MatchString(value) && !strings.EqualFold(value, "null") {
		return value
	}
	return strconv.Quote(value)
}

// formatValue returns a value as an operator writes it.
func formatValue(value any) string {
	switch v := value.(type) {
	case *url.URL:
		if v == nil {
			return ""
		}
	case *Location:
		if v == nil {
			return ""
		}
	case slog.Level:
		return strings.ToLower(v.String())
	case Endpoint:
		if v.Port() == 0 {
			return v.Addr().String()
		}
	}
	return fmt.Sprint(value)
}
