/** The organisation's branding from the node's settings (window.config.branding). */

export interface Branding {
  title: string;
  /** URL of an image, '' for none */
  logo: string;
  /** #rrggbb, '' for the default */
  accent: string;
  background: string;
  /** URLs, '' for none */
  imprint: string;
  privacy: string;
}

const COLOUR = /^#[0-9a-f]{6}$/;
const PAGE = /^https?:\/\//;

/** @param folder see baseOf */
export function readBranding(config: unknown, folder: URL): Branding {
  const configured = ((config as { branding?: unknown } | undefined)?.branding ?? {}) as Record<string, unknown>;
  const text = (name: string, form = /^/): string => {
    const value = configured[name];
    return typeof value === 'string' && form.test(value) ? value : '';
  };
  const logo = text('logo');
  return {
    title: text('title') || 'Atoll',
    logo: logo && new URL(logo, folder).href,
    accent: text('accent', COLOUR),
    background: text('background', COLOUR),
    imprint: text('imprint', PAGE),
    privacy: text('privacy', PAGE),
  };
}

type Rgb = [number, number, number];

function parts(colour: string): Rgb {
  return [1, 3, 5].map((at) => parseInt(colour.slice(at, at + 2), 16)) as Rgb;
}

/** Relative luminance (WCAG 2). */
function luminance(colour: Rgb): number {
  const [r, g, b] = colour.map((part) => (part <= 10 ? part / 255 / 12.92 : ((part / 255 + 0.055) / 1.055) ** 2.4)) as Rgb;
  return 0.2126 * r + 0.7152 * g + 0.0722 * b;
}

export function contrast(one: string, other: string): number {
  const [dark, light] = [luminance(parts(one)), luminance(parts(other))].sort((a, b) => a - b) as [number, number];
  return (light + 0.05) / (dark + 0.05);
}

/** Backgrounds above this luminance contrast more with black than with white. */
const MIDDLE = 0.18;

/** Darkens or lightens a colour until it has enough contrast with the other. */
export function readable(colour: string, other: string): string {
  const away = luminance(parts(other)) > MIDDLE ? 0 : 255;
  for (let share = 0; ; share += 0.04) {
    const mixed = `#${parts(colour).map((part) => Math.round(part + (away - part) * share).toString(16).padStart(2, '0')).join('')}`;
    if (contrast(mixed, other) >= 4.6 || share >= 1) return mixed;
  }
}
