/** Answers the requests of the iframe API. */
import { Speaker } from '../media/speaker';
import type { Meeting } from '../meeting/meeting';
import { record, type Json } from '../xmpp/json';
import { mediaType } from './commands';
import { availableDevices, currentDevices, setDevice } from './devices';
import { sharingParticipants } from './events';
import { breakoutRooms, roomsInfo } from './rooms';

/** Throws for a request that is not supported. */
export function answerRequest(meeting: Meeting, request: Json): unknown {
  const { state, local, modules: { avModeration } } = meeting;
  const type = mediaType(request['mediaType']);
  switch (request['name']) {
    case 'is-audio-muted':
      return !local.isOn('audio');
    case 'is-video-muted':
      return !local.isOn('video');
    case 'is-sharing-screen':
      return local.isOn('desktop');
    case 'is-audio-available':
      return local.devices.cause.microphone.value === null;
    case 'is-video-available':
      return local.devices.cause.camera.value === null;
    case 'is-audio-disabled':
      return local.locks.has('audio');
    case 'is-moderation-on':
      return avModeration.moderated.value.includes(type);
    case 'is-participant-force-muted': {
      const other = state.participants.value.find(({ id }) => id === request['participantId']);
      return other ? avModeration.moderated.value.includes(type) && !other.moderator && !avModeration.isApproved(other.id, type) : local.locks.has(type);
    }
    case 'is-participants-pane-open':
      return state.panel.value === 'people';
    case 'get-content-sharing-participants':
      return { sharingParticipantIds: sharingParticipants(meeting) };
    case 'list-breakout-rooms':
      return breakoutRooms(meeting);
    case 'rooms-info':
      return roomsInfo(meeting);
    case 'getAvailableDevices':
      return local.list.refresh().then(() => availableDevices(local));
    case 'getCurrentDevices':
      return local.list.refresh().then(() => currentDevices(local));
    case 'setDevice':
      return local.list.refresh().then(() => setDevice(local, record(request['device'])));
    case 'isDeviceChangeAvailable':
      return !['output', 'audiooutput'].includes(String(request['deviceType'])) || Speaker.selectable;
    case 'isDeviceListAvailable':
    case 'isMultipleAudioInputSupported':
    case '_new_electron_screensharing_supported':
      return true;
    case 'is-start-silent':
    case 'get-p2p-status':
      return false;
  }
  throw new Error(`the request ${String(request['name'])} is not supported`);
}
