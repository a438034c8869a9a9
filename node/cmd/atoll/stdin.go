package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/atoll-mesh/atoll/node/config/textfile"
)

const maxCredentialSize = 64 << 10

func stdinIsTerminal() bool { return term.IsTerminal(int(os.Stdin.Fd())) }

// readSecretLine prompts on a terminal without echo, and otherwise reads the first line of standard input. It accepts
// the same encodings as [textfile.Text] and returns the line without its ending.
func readSecretLine(prompt io.Writer, label string) (string, error) {
	var line []byte
	var err error
	if stdinIsTerminal() {
		_, _ = fmt.Fprint(prompt, label+": ")
		line, err = term.ReadPassword(int(os.Stdin.Fd()))
		_, _ = fmt.Fprintln(prompt)
	} else {
		line, err = readLine(io.LimitReader(os.Stdin, maxCredentialSize))
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	text, err := textfile.Text(line)
	return strings.TrimRight(text, "\n"), err
}

// readLine returns the undecoded bytes up to and including the first line feed. In UTF-16 the line feed must be a whole
// code unit, because other characters contain the byte 0x0a too.
func readLine(r io.Reader) ([]byte, error) {
	in := bufio.NewReader(r)
	lineFeed := []byte("\n")
	var line []byte
	for len(line)%len(lineFeed) != 0 || !bytes.HasSuffix(line, lineFeed) {
		b, err := in.ReadByte()
		if err != nil {
			return line, err
		}
		line = append(line, b)
		switch string(line) {
		case "\xff\xfe":
			lineFeed = []byte("\n\x00")
		case "\xfe\xff":
			lineFeed = []byte("\x00\n")
		}
	}
	return line, nil
}
