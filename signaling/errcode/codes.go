package errcode

// Why somebody may not enter a meeting, or stay in it.
var (
	NoHost             = Code{Name: "no_host"}
	LoginRequired      = Code{Name: "login_required"}
	NotInvited         = Code{Name: "not_invited"}
	TokenScope         = Code{Name: "token_scope"}
	HostLinkReplaced   = Code{Name: "host_link_replaced"}
	LinkRetired        = Code{Name: "link_retired"}
	NotReady           = Code{Name: "not_ready"}
	OutdatedNode       = Code{Name: "outdated_node"}
	RoomFull           = Code{Name: "room_full"}
	RoomLocked         = Code{Name: "room_locked"}
	TooManyAttempts    = Code{Name: "too_many_attempts", Param: "seconds"}
	MembershipRevoked  = Code{Name: "membership_revoked"}
	MeetingEnded       = Code{Name: "meeting_ended"}
	MustBeRecorded     = Code{Name: "must_be_recorded"}
	EncryptionRequired = Code{Name: "encryption_required"}
	EncryptionMismatch = Code{Name: "encryption_mismatch"}
	EncryptionClear    = Code{Name: "encryption_clear"}
)

// Why a token is refused.
var (
	TokenExpired     = Code{Name: "token_expired"}
	TokenNotYetValid = Code{Name: "token_not_yet_valid"}
	TokenInvalid     = Code{Name: "token_invalid", Param: "check"}
)

// Why a login fails whose password may be right.
var (
	AccountDisabled      = Code{Name: "account_disabled"}
	AccountLocked        = Code{Name: "account_locked"}
	PasswordExpired      = Code{Name: "password_expired"}
	DirectoryUnavailable = Code{Name: "directory_unavailable"}
)

// Why a request about a recording or a live stream is refused.
var (
	RecordingNotAllowed  = Code{Name: "recording_not_allowed"}
	RecordingNotOffered  = Code{Name: "recording_not_offered"}
	RecordingRunning     = Code{Name: "recording_running"}
	RecordingNotRunning  = Code{Name: "recording_not_running"}
	RecordingEncrypted   = Code{Name: "recording_encrypted"}
	ParticipantEncrypts  = Code{Name: "participant_encrypts", Param: "name"}
	TooManyPauses        = Code{Name: "too_many_pauses", Param: "max"}
	StreamAddressInvalid = Code{Name: "stream_address_invalid"}
	StreamHostNotAllowed = Code{Name: "stream_host_not_allowed", Param: "host"}
)

// Why automatic captions cannot start.
var (
	CaptionsNotOffered = Code{Name: "captions_not_offered"}
	CaptionsEncrypted  = Code{Name: "captions_encrypted"}
)

// Why a request about a stored room or an owned recording is refused.
var (
	StoreNeedsLogin  = Code{Name: "store_needs_login"}
	StoreNotAllowed  = Code{Name: "store_not_allowed"}
	OwnerOnly        = Code{Name: "owner_only"}
	NameNotAllowed   = Code{Name: "name_not_allowed"}
	NameReserved     = Code{Name: "name_reserved"}
	NameInvalid      = Code{Name: "name_invalid"}
	NameTooLong      = Code{Name: "name_too_long", Param: "max"}
	TitleInvalid     = Code{Name: "title_invalid"}
	TitleTooLong     = Code{Name: "title_too_long", Param: "max"}
	CoHostInvalid    = Code{Name: "co_host_invalid"}
	TooManyCoHosts   = Code{Name: "too_many_co_hosts", Param: "max"}
	ExpiryInPast     = Code{Name: "expiry_in_past"}
	StartAfterExpiry = Code{Name: "start_after_expiry"}
	StartSkipped     = Code{Name: "start_skipped"}
	LinkInvalid      = Code{Name: "link_invalid"}
)
