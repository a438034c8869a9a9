/** The player page, at static/recording.html#<token>. */
import { render } from 'preact';
import { base } from '../settings/basepath';
import { loadLanguage, wantedLanguages } from '../settings/language';
import { applyBranding } from '../ui/branding';
import { RecordingFiles } from './api';
import { Playback } from './page';
import '../ui/styles/index.css';

document.documentElement.lang = await loadLanguage(wantedLanguages(location, navigator.languages, window.config));
// The node serves the assets, and so the logo, next to this page as well: --web replaces the others.
applyBranding(window.config, new URL('.', location.href));
addEventListener('hashchange', () => location.reload());
document.getElementById('no-script')?.remove();
render(<Playback files={new RecordingFiles(base(), location.hash)} />, document.getElementById('app')!);
