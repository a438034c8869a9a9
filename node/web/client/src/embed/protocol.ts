/** The names of Jitsi's iframe API that the page supports. The page and external_api.js both use them. */

/** The parameter of the frame's link that numbers the frames of a site. */
export const ID_PARAMETER = 'jitsi_meet_external_api_id';

export const COMMANDS = [
  'add-breakout-room', 'answer-knocking-participant', 'approve-video', 'ask-to-unmute', 'auto-assign-to-breakout-rooms', 'avatar-url', 'cancel-private-chat',
  'close-breakout-room', 'display-name', 'end-conference', 'grant-moderator', 'grant-recording-consent',
  'hide-notification', 'initiate-private-chat', 'join-breakout-room', 'kick-participant',
  'local-subject', 'mute-everyone', 'mute-remote-participant', 'overwrite-config', 'password', 'pause-recording', 'pin-participant', 'reject-participant', 'remove-breakout-room',
  'resume-recording',
  'send-chat-message', 'send-endpoint-text-message', 'send-participant-to-room', 'set-audio-only', 'set-blurred-background', 'set-large-video-participant',
  'set-low-bandwidth-mode', 'set-noise-suppression-enabled', 'set-subtitles', 'set-tile-view', 'set-video-quality', 'show-notification', 'start-recording', 'stop-recording',
  'subject', 'toggle-audio', 'toggle-camera',
  'toggle-chat', 'toggle-film-strip', 'toggle-lobby', 'toggle-moderation', 'toggle-noise-suppression', 'toggle-participants-pane', 'toggle-raise-hand',
  'toggle-share-screen', 'toggle-subtitles', 'toggle-tile-view', 'toggle-video', 'video-hangup',
] as const;

export const EVENTS = [
  'audio-availability-changed', 'audio-mute-status-changed', 'audio-only-changed', 'avatar-changed', 'breakout-rooms-updated', 'browser-support', 'camera-error',
  'chat-updated', 'content-sharing-participants-changed', 'custom-notification-action-triggered', 'device-list-changed', 'display-name-change',
  'dominant-speaker-changed', 'endpoint-text-message-received', 'error-occurred', 'filmstrip-display-changed', 'incoming-message', 'knocking-participant',
  'low-bandwidth-mode-changed', 'mic-error', 'moderation-participant-approved', 'moderation-participant-rejected', 'moderation-status-changed',
  'on-stage-participant-changed', 'outgoing-message', 'participant-joined', 'participant-kicked-out', 'participant-left', 'participant-muted',
  'participant-role-changed', 'participants-pane-toggled', 'password-required', 'prejoin-screen-loaded', 'raise-hand-updated', 'ready',
  'recording-consent-dialog-open', 'recording-link-available', 'recording-pause-changed', 'recording-status-changed',
  'screen-sharing-status-changed', 'subject-change', 'tile-view-changed', 'toolbar-button-clicked',
  'transcribing-status-changed', 'transcription-chunk-received', 'video-availability-changed', 'video-conference-joined',
  'video-conference-left', 'video-mute-status-changed', 'video-quality-changed', 'video-ready-to-close',
] as const;

export type CommandName = (typeof COMMANDS)[number];
export type EventName = (typeof EVENTS)[number];
export type Emit = (name: EventName, fields?: object) => void;

const IRREGULAR: Readonly<Partial<Record<CommandName | EventName, string>>> = {
  'on-stage-participant-changed': 'largeVideoChanged',
  'video-hangup': 'hangup',
  'video-ready-to-close': 'readyToClose',
};

/** Returns the name by which a site's code knows a command or an event. */
export function publicName(name: CommandName | EventName): string {
  return IRREGULAR[name] ?? name.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
}
