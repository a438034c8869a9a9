// A site that embeds a meeting with Jitsi's React SDK. Its link's query holds the component's props as JSON.
import { JitsiMeeting } from '@jitsi/react-sdk';
import { createElement } from 'react';
import { createRoot } from 'react-dom/client';

window.events = [];
window.messages = [];
addEventListener('message', ({ data }) => window.messages.push(JSON.parse(data)));

const props = {
  ...JSON.parse(new URLSearchParams(location.search).get('props')),
  getIFrameRef: (parent) => (parent.style.height = '600px'),
  onReadyToClose: () => (document.title = 'closed'),
  onApiReady(api) {
    for (const name of api.getSupportedEvents()) api.on(name, (fields) => window.events.push({ name, ...fields }));
    api.executeCommand('subject', 'Budget');
    window.api = api;
  },
};
createRoot(document.querySelector('main')).render(createElement(JitsiMeeting, props));
