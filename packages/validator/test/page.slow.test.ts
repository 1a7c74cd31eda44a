// End-to-end tests of the page in a real browser.
import axe from 'axe-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { startValidator } from '../src/index.js';
import type { RunningValidator } from '../src/index.js';
import { hasBrowser, startBrowser } from './support/browser.js';

describe.skipIf(!hasBrowser)('validator page', () => {
  let server: RunningValidator;
  let browser: Browser;
  let page: Page;
  /** Requests to other servers, console errors and uncaught exceptions. Every test expects none. */
  const wrong: string[] = [];

  function watch(one: Page): void {
    one.on('request', (request) => {
      const url = request.url();
      if (!url.startsWith(server.url) && !url.startsWith('data:')) wrong.push(url);
    });
    one.on('console', (message) => {
      if (message.type() === 'error') wrong.push(message.text());
    });
    one.on('pageerror', ({ message }) => wrong.push(message));
  }

  beforeAll(async () => {
    server = await startValidator({ host: '127.0.0.1', port: 0, names: [] });
    browser = await startBrowser();
    const permissions = ['clipboard-read', 'clipboard-write'];
    page = await browser.newPage({ permissions });
    watch(page);
  });
  afterAll(async () => {
    await browser.close();
    await server.close();
  });
  beforeEach(async () => {
    await page.goto(server.url);
  });
  afterEach(() => {
    expect(wrong.splice(0)).toEqual([]);
  });

  const editor = () => page.getByRole('textbox', { name: 'Cloud-config' });
  const verdict = (text: string) => page.locator('#verdict', { hasText: text });
  const finding = (name: string) =>
    page.getByRole('region', { name: 'Findings' }).getByRole('button', { name });

  async function drop(name: string, content: string | readonly number[]) {
    const data = await page.evaluateHandle(
      ({ name, content }) => {
        const transfer = new DataTransfer();
        const part = typeof content === 'string' ? content : new Uint8Array(content);
        transfer.items.add(new File([part], name));
        return transfer;
      },
      { name, content },
    );
    await page.dispatchEvent('body', 'drop', { dataTransfer: data });
  }

  it('reports findings while typing, and selects the location of a clicked finding', async () => {
    await editor().pressSequentially('#cloud-config\ncoreos:\nunitz: []');
    await finding('unrecognized key "unitz"').click();
    await page.keyboard.type('units');

    await verdict('no findings').waitFor();
    expect(await editor().inputValue()).toBe('#cloud-config\ncoreos:\n  units: []');
  });

  it('aligns the highlighted text with the textarea', async () => {
    await editor().fill(`#cloud-config\n${'\n'.repeat(60)}hostname: "ä\t日本" # here`);
    const comment = page.locator('#drawn .comment').last();
    await comment.scrollIntoViewIfNeeded();
    const box = (await comment.boundingBox())!;
    await page.mouse.dblclick(box.x + box.width - 4, box.y + box.height / 2);

    expect(await page.evaluate(() => getSelection()?.toString())).toBe('here');
  });

  it('loads dropped files with undo, and rejects those that are not valid UTF-8 or UTF-16', async () => {
    await editor().fill('#cloud-config\nhostname: mine');
    await drop('n1.yaml', '#cloud-config\r\nhostnme: n1\r\n');
    await finding('unrecognized key "hostnme"').waitFor();
    expect(await page.locator('#name').textContent()).toBe('n1.yaml');

    await page.keyboard.press('Control+z');
    expect(await editor().inputValue()).toBe('#cloud-config\nhostname: mine');

    await drop('n1.gz', [0x1f, 0x8b, 0x08]);
    await verdict('n1.gz is not valid UTF-8').waitFor();
    await drop('old.yaml', [...Buffer.from('#cloud-config\nhostname: \u00fc', 'latin1')]);
    await verdict('old.yaml is not valid UTF-8 (line 2, column 11)').waitFor();
    await drop('utf16.yaml', [...Buffer.from('\uFEFF#cloud-config\r\nhostnam: n1', 'utf16le')]);
    await finding('unrecognized key "hostnam"').waitFor();
  });

  it('loads a long file, and restores the previous text on undo', async () => {
    await editor().fill('#cloud-config\nhostname: mine');
    const long = `#cloud-config\n${'# a line\n'.repeat(3_000)}#${' '.repeat(90_000)}\nhostnme: n1\n`;
    await drop('long.yaml', long);
    await finding('unrecognized key "hostnme"').click();
    await page.keyboard.type('hostname');
    await verdict('no findings').waitFor();
    // The browser decides how many undo steps the typed text takes.
    const seen: string[] = [];
    while (seen.length < 12 && seen.at(-1) !== long) {
      await page.keyboard.press('Control+z');
      seen.push(await editor().inputValue());
    }
    await page.keyboard.press('Control+z');

    expect(seen.at(-1) === long, 'undo restores the long text').toBe(true);
    expect(await editor().inputValue()).toBe('#cloud-config\nhostname: mine');
  });

  it('hides stale findings when the text becomes too large', async () => {
    await editor().fill('#cloud-config\nhostnme: n1');
    await finding('hostnme').waitFor();
    await editor().fill(`#cloud-config\n#${'x'.repeat(256 * 1024)}`);
    await verdict('larger than the limit of 256 KiB').waitFor();

    expect(await page.getByRole('region', { name: 'Findings' }).isVisible()).toBe(false);
  });

  it('can be used with the keyboard alone, from loading an example to copying the report', async () => {
    const tabTo = async (text: string): Promise<void> => {
      for (let presses = 0; presses < 20; presses += 1) {
        await page.keyboard.press('Tab');
        const focused = await page.evaluate(() => document.activeElement?.textContent ?? '');
        if (focused.includes(text)) return;
      }
      throw new Error(`the Tab key never reaches ${text}`);
    };
    await tabTo('Common mistakes');
    await page.keyboard.press('Enter');
    await finding('hostnme').waitFor();
    await tabTo('hostnme');
    await page.keyboard.press('Enter');
    await page.keyboard.type('hostname');
    await finding('hostnme').waitFor({ state: 'detached' });
    await tabTo('Copy report');
    await page.keyboard.press('Enter');
    await page.getByText('Copied').waitFor();

    const report = await page.evaluate(() => navigator.clipboard.readText());
    expect(report).toMatch(/^mistakes\.yaml: \d errors?, /);
    expect(report).toContain('line 4, column 5: error: file cannot be written to a read-only');
    expect(report).not.toContain('hostnme');
  });

  it('shows the plan, and selects the line of a clicked step', async () => {
    await editor().fill('#cloud-config\nwrite_files:\n  - path: /etc/motd\n    content: hello\n');
    await page.getByRole('button', { name: 'writes /etc/motd line 3' }).click();

    expect(await page.evaluate(() => getSelection()?.toString())).toBe('  - path: /etc/motd');
  });

  it('indents the selected lines with Ctrl+]', async () => {
    await editor().fill('#cloud-config\ncoreos:\nunits:\n- name: a.service');
    await page.keyboard.press('Shift+ArrowUp');
    await page.keyboard.press('Control+]');

    const indented = '#cloud-config\ncoreos:\n  units:\n  - name: a.service';
    expect(await editor().inputValue()).toBe(indented);
  });

  it('shows HTML in the input as plain text', async () => {
    const bad = '<img src=x onerror="document.title=1"><script>document.title=2</script>';
    await drop(`${bad}.yaml`, `#cloud-config\ncoreos:\n  update:\n    group: a\n    ${bad}: b\n`);
    await finding('onerror').waitFor();

    expect(await page.title()).toBe('Cloud-config validator');
    expect(await page.locator('main img, main script').count()).toBe(0);
    expect(await page.locator('#drawn').textContent()).toContain(bad);
  });

  it('has no serious accessibility violations in light or dark mode', async () => {
    // The page's Content-Security-Policy would block the injected axe script.
    const judged = await browser.newPage({ bypassCSP: true });
    watch(judged);
    await judged.goto(server.url);
    await judged.evaluate(axe.source);
    const judge = async (colorScheme: 'light' | 'dark'): Promise<void> => {
      await judged.emulateMedia({ colorScheme });
      const { violations } = await judged.evaluate(() => window.axe.run());
      const serious = violations.filter(({ impact }) => /serious|critical/.test(impact ?? ''));
      const found = serious.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${id}: ${html}`));
      expect(found, colorScheme).toEqual([]);
    };

    await judge('light');
    await judged.getByRole('button', { name: 'Common mistakes' }).click();
    await judged.locator('#findings li').first().waitFor();
    await judge('light');
    await judge('dark');
    await judged.close();
  });

  it('fits a narrow screen', async () => {
    await page.setViewportSize({ width: 320, height: 640 });
    await page.getByRole('button', { name: 'A central node' }).click();
    await verdict('finding').waitFor();

    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(320);
  });
});
