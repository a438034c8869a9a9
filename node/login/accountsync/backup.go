package accountsync

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/node/data"
)

const (
	copySuffix = ".replaced-"
	maxCopies  = 20
)

// keepCopy saves text as the next numbered backup of the file at path, and deletes the oldest backups.
func keepCopy(path, text string) error {
	entries, err := os.ReadDir(filepath.Dir(path))
	if err != nil {
		return fmt.Errorf("write a backup: %w", err)
	}
	var numbers []int
	for _, entry := range entries {
		digits, isCopy := strings.CutPrefix(entry.Name(), filepath.Base(path)+copySuffix)
		if number, err := strconv.Atoi(digits); isCopy && err == nil {
			numbers = append(numbers, number)
		}
	}
	slices.Sort(numbers)
	name := func(number int) string { return path + copySuffix + strconv.Itoa(number) }
	last := 0
	if len(numbers) > 0 {
		last = numbers[len(numbers)-1]
		if kept, err := os.ReadFile(name(last)); err == nil && string(kept) == text { // retries must not push older copies out
			return nil
		}
	}
	if err := data.Replace(name(last+1), []byte(text), nil); err != nil {
		return fmt.Errorf("write a backup: %w", err)
	}
	for _, number := range numbers[:max(0, len(numbers)+1-maxCopies)] {
		_ = os.Remove(name(number)) // a surplus backup is harmless
	}
	return nil
}
