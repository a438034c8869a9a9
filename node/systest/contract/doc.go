// Package contract runs the exchanges that a stock Jitsi client relies on against a node, and checks every response.
// The scripts are in testdata. The package contains only tests.
//
// Every received message is also checked the way lib-jitsi-meet reads it (reading_test.go): URLs must be valid for a
// browser, counters must never decrease, and no response may make that client give up. limits_test.go compares the
// limits and timeouts that a client encounters with Jitsi's.
//
// A script is a list of steps, one per line. A line that starts with white space continues the previous one, and #
// starts a comment. In a message to send, {name} is replaced by the value of that variable. In an expected message,
// {name} is bound on first use and compared afterwards, and {*} matches anything. In the verbs below, A stands for any
// client:
//
//	A open PATH                     opens the XMPP WebSocket
//	A cut                           drops it without closing the stream
//	A > XML                         sends one message
//	A < XML                         consumes the first unconsumed message that matches
//	A none XML                      asserts that no message received so far matches
//	A forges                        from now on A sends what no stock client would, and may be rejected
//	A channel URL                   opens the bridge channel
//	A channel-cut                   drops it
//	A >> JSON                       sends one message on it
//	A << JSON                       consumes the first message from it that matches
//	POST PATH JSON -> STATUS JSON   sends an HTTP request and checks the response
//	GET PATH -> STATUS              likewise, but ignores the body
//
// macro_test.go defines further verbs that expand to sequences of these steps.
//
// An XML element matches a pattern if its name and namespace are equal, it has every attribute of the pattern with the
// same value, its text is equal (unless the pattern has none), and each child of the pattern matches a different child.
// A JSON object, also as the text of an element, matches if every member of the pattern matches. A JSON array matches
// if each item of the pattern matches a different item.
package contract
