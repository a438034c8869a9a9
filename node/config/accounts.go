package config

// AccountsPath returns the accounts file that a node's settings name, or "" for none. The settings file is file, or
// that of the environment, or else fallback if it exists. Other settings are not validated.
func AccountsPath(file, fallback string, environ []string) (string, error) {
	home := lookup(environ, "HOME")
	login, given, err := peek("login", file, fallback, environ)
	if s, _ := find("login"); !given || s.isCleared(login.values) {
		return "", err
	}
	fields, err := sectionFields(login.values[len(login.values)-1], "keys such as accounts below it")
	if err != nil {
		return "", Problems{locate(err, login.where)}
	}
	var errs []error
	path := (&section{values: fields, home: home, errs: &errs}).file("accounts")
	if len(errs) > 0 {
		return "", Problems{locate(errs[0], login.where)}
	}
	return path, nil
}
