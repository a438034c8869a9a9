package module

import "strings"

// FormField is a field of a data form (XEP-0004).
type FormField struct{ Name, Type, Value string }

// Checkbox returns a boolean field.
func Checkbox(name string, checked bool) FormField {
	if checked {
		return FormField{name, "boolean", "1"}
	}
	return FormField{name, "boolean", "0"}
}

// Form is a submitted data form: the first value of each field, by name.
type Form map[string]string

// Bool returns the value of a boolean field, or current when the form lacks the field.
func (f Form) Bool(name string, current bool) (bool, *Refusal) {
	text, ok := f[name]
	if !ok {
		return current, nil
	}
	switch strings.TrimSpace(text) {
	case "1", "true":
		return true, nil
	case "0", "false":
		return false, nil
	}
	return false, NotAcceptable("not a boolean")
}
