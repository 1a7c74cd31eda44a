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
  const problems: string[] = [];

  function recordProblems(targetPage: Page): void {
    targetPage.on('request', (request) => {
      const url = request.url();
      if (!url.startsWith(server.url) && !url.startsWith('data:')) problems.push(url);
    });
    targetPage.on('console', (message) => {
      if (message.type() === 'error') problems.push(message.text());
    });
    targetPage.on('pageerror', ({ message }) => problems.push(message));
  }

  beforeAll(async () => {
    server = await startValidator({ host: '127.0.0.1', port: 0, names: [] });
    browser = await startBrowser();
    const permissions = ['clipboard-read', 'clipboard-write'];
    page = await browser.newPage({ permissions });
    recordProblems(page);
  });
  afterAll(async () => {
    await browser.close();
    await server.close();
  });
  beforeEach(async () => {
    await page.goto(server.url);
  });
  afterEach(async () => {
    await page.evaluate(() => sessionStorage.clear());
    expect(problems.splice(0)).toEqual([]);
  });

  const editor = () => page.getByRole('textbox', { name: 'Cloud-config' });
  const verdict = (text: string) => page.locator('#verdict', { hasText: text });
  const finding = (name: string) =>
    page.getByRole('region', { name: 'Findings' }).getByRole('button', { name });

  async function dropFile(name: string, content: string | readonly number[]) {
    const dataTransfer = await page.evaluateHandle(
      ({ name, content }) => {
        const transfer = new DataTransfer();
        const blobPart = typeof content === 'string' ? content : new Uint8Array(content);
        transfer.items.add(new File([blobPart], name));
        return transfer;
      },
      { name, content },
    );
    await page.dispatchEvent('body', 'drop', { dataTransfer });
  }

  it('shows findings while typing, and jumps to a finding when it is clicked', async () => {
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

  it('loads a dropped text file, and rejects one that is not UTF-8 or UTF-16', async () => {
    await editor().fill('#cloud-config\nhostname: mine');
    await dropFile('n1.yaml', '#cloud-config\r\nhostnme: n1\r\n');
    await finding('unrecognized key "hostnme"').waitFor();
    expect(await page.locator('#name').textContent()).toBe('n1.yaml');

    await page.keyboard.press('Control+z');
    expect(await editor().inputValue()).toBe('#cloud-config\nhostname: mine');

    await dropFile('n1.gz', [0x1f, 0x8b, 0x08]);
    await verdict('n1.gz: line 1, column 2: the byte 0x8B is not valid UTF-8').waitFor();
    await dropFile('old.yaml', [...Buffer.from('#cloud-config\nhostname: \u00fc', 'latin1')]);
    await verdict('old.yaml: line 2, column 11: the byte 0xFC is not valid UTF-8').waitFor();
    await dropFile('utf16.yaml', [...Buffer.from('\uFEFF#cloud-config\r\nhostnam: n1', 'utf16le')]);
    await finding('unrecognized key "hostnam"').waitFor();
  });

  it('keeps the name and the text of a dropped file across a reload', async () => {
    const text = '#cloud-config\nhostnme: n1\n';
    await dropFile('n1.yaml', text);
    await finding('hostnme').waitFor();

    await page.reload();
    await finding('hostnme').waitFor();

    expect(await page.locator('#name').textContent()).toBe('n1.yaml');
    expect(await editor().inputValue()).toBe(text);
  });

  it('loads a long file, and restores the previous text on undo', async () => {
    await editor().fill('#cloud-config\nhostname: mine');
    const longText = `#cloud-config\n${'# a line\n'.repeat(3_000)}#${' '.repeat(90_000)}\nhostnme: n1\n`;
    await dropFile('long.yaml', longText);
    await finding('unrecognized key "hostnme"').click();
    await page.keyboard.type('hostname');
    await verdict('no findings').waitFor();
    // Press Ctrl+Z repeatedly, because the browser decides how many undo steps the typed text takes.
    const undoStates: string[] = [];
    while (undoStates.length < 12 && undoStates.at(-1) !== longText) {
      await page.keyboard.press('Control+z');
      undoStates.push(await editor().inputValue());
    }
    await page.keyboard.press('Control+z');

    expect(undoStates.at(-1) === longText, 'undo restores the long text').toBe(true);
    expect(await editor().inputValue()).toBe('#cloud-config\nhostname: mine');
  });

  it('hides stale findings when the text becomes too large', async () => {
    await editor().fill('#cloud-config\nhostnme: n1');
    await finding('hostnme').waitFor();
    await editor().fill(`#cloud-config\n#${'x'.repeat(256 * 1024)}`);
    await verdict('larger than the limit of 256 KiB').waitFor();

    expect(await page.getByRole('region', { name: 'Findings' }).isVisible()).toBe(false);
  });

  it('can be used with the keyboard alone', async () => {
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
    const markup = '<img src=x onerror="document.title=1"><script>document.title=2</script>';
    await dropFile(
      `${markup}.yaml`,
      `#cloud-config\ncoreos:\n  update:\n    group: a\n    ${markup}: b\n`,
    );
    await finding('onerror').waitFor();

    expect(await page.title()).toBe('Cloud-config validator');
    expect(await page.locator('main img, main script').count()).toBe(0);
    expect(await page.locator('#drawn').textContent()).toContain(markup);
  });

  it('has no serious accessibility violations in light or dark mode', async () => {
    // The page's Content-Security-Policy would block the injected axe script.
    const auditPage = await browser.newPage({ bypassCSP: true });
    recordProblems(auditPage);
    await auditPage.goto(server.url);
    await auditPage.evaluate(axe.source);
    const expectAccessible = async (colorScheme: 'light' | 'dark'): Promise<void> => {
      await auditPage.emulateMedia({ colorScheme });
      const { violations } = await auditPage.evaluate(() => window.axe.run());
      const serious = violations.filter(({ impact }) => /serious|critical/.test(impact ?? ''));
      const descriptions = serious.flatMap(({ id, nodes }) =>
        nodes.map(({ html }) => `${id}: ${html}`),
      );
      expect(descriptions, colorScheme).toEqual([]);
    };

    await expectAccessible('light');
    await auditPage.getByRole('button', { name: 'Common mistakes' }).click();
    await auditPage.locator('#findings li').first().waitFor();
    await expectAccessible('light');
    await expectAccessible('dark');
    await auditPage.close();
  });

  it('fits a narrow screen', async () => {
    await page.setViewportSize({ width: 320, height: 640 });
    await page.getByRole('button', { name: 'A central node' }).click();
    await verdict('finding').waitFor();

    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(320);
  });
});
