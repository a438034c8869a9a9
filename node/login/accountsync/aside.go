package accountsync

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/atoll-mesh/atoll/node/data"
)

// SetAside moves the ledger of a node that changes its cluster to another folder. With bring, the accounts file then
// counts as a newcomer's, which only adds names. Otherwise it adds nothing. A second call changes nothing.
func SetAside(folder Folder, to string, bring bool) error {
	contents, err := folder.Read(StateFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	path := filepath.Join(to, StateFile)
	if _, missing := os.Stat(path); err == nil && missing != nil {
		err = data.WritePrivate(path, contents)
	}
	if err != nil {
		return err
	}
	var former, next state
	if !bring && json.Unmarshal(contents, &former) == nil {
		next = state{File: former.File, Path: former.Path}
		next.File.Keys = nil
	}
	contents, err = json.Marshal(next)
	if err != nil {
		return err
	}
	return folder.Write(StateFile, contents)
}
