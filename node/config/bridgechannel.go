package config

// readBridgeChannel reads the key bridgeChannel of the client section, and returns its preferSctp.
func readBridgeChannel(value any) (preferSCTP bool, err error) {
	section, _ := value.(map[string]any)
	preferSCTP, ok := typedOption("preferSctp", section["preferSctp"]).(bool)
	if !ok || len(section) != 1 {
		return false, invalid("only preferSctp can be set", "preferSctp: true or preferSctp: false below it")
	}
	return preferSCTP, nil
}
