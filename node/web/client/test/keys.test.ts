import { signal } from '@preact/signals';
import { expect, test, vi } from 'vitest';
import { listenToKeys, setKeys } from '../src/ui/keys';

/** What has the focus, by what it is within. */
class Element extends EventTarget {
  constructor(private readonly selector: string) {
    super();
  }
  closest(selectors: string): Element | null {
    return selectors.split(', ').includes(this.selector) ? this : null;
  }
}

const meeting = (focus = 'body') => {
  vi.stubGlobal('Element', Element);
  const page = new Element(focus);
  const microphoneOn = signal(true);
  const cameraOn = signal(true);
  const stage = { toggle: vi.fn(), pinAt: vi.fn() };
  const end = listenToKeys(page, {
    microphoneOn,
    cameraOn,
    setMicrophone: async (on) => void (microphoneOn.value = on),
    setCamera: async (on) => void (cameraOn.value = on),
  }, stage);
  const press = (name: string, key: string, more: object = {}) => {
    page.dispatchEvent(Object.assign(new Event(name), { key, code: '', ...more }));
    return [microphoneOn.value, cameraOn.value];
  };
  return { press, end, stage };
};

test('M switches the microphone, V the camera, on any keyboard', () => {
  const { press } = meeting();
  expect(press('keydown', 'm')).toEqual([false, true]);
  expect(press('keydown', 'ь', { code: 'KeyM' })).toEqual([true, true]);
  expect(press('keydown', 'V')).toEqual([true, false]);
  expect(press('keydown', 'v', { repeat: true })).toEqual([true, false]);
  expect(press('keydown', 'v', { ctrlKey: true })).toEqual([true, false]);
});

test('W changes between speaker view and tiles, digits pin', () => {
  const { press, stage } = meeting();
  press('keydown', 'w');
  press('keydown', '2');
  press('keydown', '0');
  press('keydown', '1', { altKey: true });
  expect([stage.toggle.mock.calls, stage.pinAt.mock.calls]).toEqual([[[]], [[2]]]);
});

test('push-to-talk lasts while the space bar is down and the page has focus', () => {
  const { press, end } = meeting();
  press('keydown', ' ');
  expect(press('keyup', ' ')).toEqual([true, true]);
  press('keydown', 'm');
  expect(press('keydown', ' ')).toEqual([true, true]);
  expect(press('keyup', ' ')).toEqual([false, true]);
  press('keydown', ' ');
  expect(press('blur', '')).toEqual([false, true]);
  press('keydown', ' ');
  end();
  expect(press('keyup', ' ')).toEqual([false, true]);
});

test('keys that are typed or press a button do nothing else', () => {
  expect(meeting('textarea').press('keydown', 'm')).toEqual([true, true]);
  const { press } = meeting('button');
  expect(press('keydown', 'm')).toEqual([false, true]);
  expect(press('keydown', ' ')).toEqual([false, true]);
});

test('disabled shortcuts do nothing', () => {
  const { press } = meeting();
  setKeys(false);
  expect(press('keydown', 'm')).toEqual([true, true]);
  setKeys(true);
  expect(press('keydown', 'm')).toEqual([false, true]);
});
