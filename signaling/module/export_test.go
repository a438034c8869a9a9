package module

const FormMembersOnly = formMembersOnly

var (
	FieldRoomSize = fieldRoomSize
	SettingLobby  = settingLobby
	ByUser        = byUser
)
