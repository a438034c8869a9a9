// Package stanza parses and serializes the XML that Atoll exchanges with its clients. It has a bounded parser, an
// element tree, a writer, and an envelope that forwards received bytes to other recipients.
//
// It is an engine package without sockets, goroutines or clocks.
//
// # Parsing
//
// [Parse] takes one message of a WebSocket stream (RFC 7395 3.3.3), which holds exactly one element. White space around
// the element is ignored. The grammar is the restricted XML of RFC 6120 11.1: UTF-8, no document type declaration, no
// processing instruction (which includes the XML declaration), no comment, and no references except character
// references and the five predefined entities. CDATA sections are treated as text.
//
// Namespaces follow "Namespaces in XML 1.0": the parser rejects undeclared prefixes, prefixes declared with an empty
// value, and duplicate attributes. An element that has no namespace is in jabber:client, as on a TCP stream.
//
// All input is bounded by [Limits]. Each parse error has the stream error condition that RFC 6120 4.9.3 assigns to it
// ([Condition]).
//
// Payloads are forwarded as received, without being serialized again: [Element.Inner] of a received stanza returns the
// bytes that the sender wrote between the tags, and an [Envelope] wraps them with new addresses. Those bytes must
// therefore mean the same in any envelope, which has two consequences:
//
//   - A stanza is rejected if its children use a prefix that only the stanza's own start tag declares.
//   - A stanza is serialized again if its children inherit from its start tag a default namespace other than
//     jabber:client.
//
// The strings of a parsed tree share one copy of the message, so a caller that retains one for long must clone it.
//
// # Writing
//
// [Element.Append] writes a literal xmlns attribute on every element that has a namespace, and uses no prefixes in
// element names. Jitsi's client selects elements by that attribute, so it does not find an element that inherits its
// namespace. An element created with an empty namespace is written without the attribute and inherits the namespace of
// its parent.
//
// A received element is written byte for byte as long as it is unmodified. After a change by [Element.Set],
// [Element.With], [Element.WithText] or [Element.Keep], the element and all its ancestors are serialized from the tree.
// In such an element the text precedes the children.
package stanza
