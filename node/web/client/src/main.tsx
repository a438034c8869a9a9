import { render } from 'preact';
import { loadLanguage } from './settings/language';
import { base } from './settings/basepath';
import { takeToken } from './settings/token';
import { App } from './ui/app';
import { applyBranding } from './ui/branding';
import './ui/styles/index.css';

declare global {
  interface Window {
    /** from /config.js */
    config?: unknown;
  }
}

const token = takeToken();
document.documentElement.lang = await loadLanguage(navigator.languages);
applyBranding(window.config, base());
render(<App token={token} />, document.getElementById('app')!);
