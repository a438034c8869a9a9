/** Which buttons and menu items the page shows, by Jitsi's settings. Hiding one enforces nothing: the node's rules do that. */
import { flag, type Lookup } from './values';

export type Features = Readonly<ReturnType<typeof readFeatures>>;
/** Where Jitsi has a toolbar button for a feature, the feature has that button's name. */
export type Feature = keyof Features;

export function readFeatures(lookup: Lookup) {
  const buttons = lookup('config.toolbarButtons') ?? lookup('interfaceConfig.TOOLBAR_BUTTONS');
  const listed = (...names: string[]): boolean => !Array.isArray(buttons) || names.some((name) => buttons.includes(name));
  const allowed = (...switches: string[]): boolean => !switches.some((name) => flag(lookup(`config.${name}`)));
  return {
    microphone: listed('microphone'),
    camera: listed('camera'),
    'toggle-camera': listed('toggle-camera', 'camera'),
    desktop: listed('desktop'),
    raisehand: listed('raisehand'),
    reactions: listed('reactions', 'raisehand') && allowed('disableReactions'),
    hangup: listed('hangup'),
    tileview: listed('tileview'),
    fullscreen: listed('fullscreen'),
    'toggle-pip': listed('toggle-pip', 'fullscreen'),
    chat: listed('chat') && allowed('disableChat'),
    polls: listed('polls', 'chat') && allowed('disablePolls'),
    'participants-pane': listed('participants-pane'),
    invite: listed('invite') && allowed('disableInviteFunctions'),
    settings: listed('settings'),
    profile: listed('profile') && allowed('disableProfile'),
    security: listed('security'),
    whiteboard: listed('whiteboard'),
    closedcaptions: listed('closedcaptions'),
    stats: listed('stats'),
    recording: listed('recording'),
    livestreaming: listed('livestreaming'),
    addBreakoutRooms: allowed('breakoutRooms.hideAddRoomButton'),
    assignBreakoutRooms: allowed('breakoutRooms.hideAutoAssignButton'),
    joinBreakoutRooms: allowed('breakoutRooms.hideJoinRoomButton'),
    privateChat: allowed('disableChat', 'remoteVideoMenu.disablePrivateChat', 'remoteVideoMenu.disabled'),
    muteOthers: allowed('disableRemoteMute', 'remoteVideoMenu.disabled'),
    grantModerator: allowed('remoteVideoMenu.disableGrantModerator', 'remoteVideoMenu.disabled'),
    kick: allowed('remoteVideoMenu.disableKick', 'remoteVideoMenu.disabled'),
  };
}

export const ALL_FEATURES = readFeatures(() => undefined);
