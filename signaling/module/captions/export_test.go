package captions

var ReadTypists = readTypists
