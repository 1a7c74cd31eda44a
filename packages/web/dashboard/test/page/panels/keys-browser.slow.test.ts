// Browser tests of the keys panel, backed by a single-member store.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { browserOptions, hasBrowserFor } from '@corral/kit/testing';
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { startDashboard } from '../../../src/index.js';
import type { RunningDashboard } from '../../../src/index.js';
import { FakeSource } from '../../support/fake-source.js';
import { addStore } from '../../support/fake-store.js';

describe.skipIf(!hasBrowserFor('the dashboard'))('keys panel in a browser', () => {
  let store: Awaited<ReturnType<typeof addStore>>;
  let storeUrl: string;
  let source: FakeSource;
  let server: RunningDashboard;
  let browser: Browser;
  let page: Page;
  const pageErrors: string[] = [];

  beforeAll(async () => {
    source = new FakeSource();
    store = await addStore(source);
    storeUrl = (await source.status()).nodes[0]!.clientUrls[0]!;
    server = await startDashboard({ source, token: 'fake' });
    browser = await chromium.launch(browserOptions);
  });
  afterAll(async () => {
    await browser.close();
    await server.close();
    await store.close();
  });
  beforeEach(async () => {
    await put('/app/name', 'shop');
    await put('/app/port', '80');
    page = await browser.newPage();
    page.on('pageerror', ({ message }) => pageErrors.push(message));
    await page.goto(`${server.url}#keys`);
  });
  afterEach(async () => {
    await page.close();
    expect(pageErrors.splice(0)).toEqual([]);
  });

  const keyUrl = (path: string): string =>
    `${storeUrl}/v2/keys${path.split('/').map(encodeURIComponent).join('/')}`;
  async function put(path: string, value: string, params: object = {}): Promise<void> {
    const body = new URLSearchParams({ value, ...params });
    const response = await fetch(keyUrl(path), { method: 'PUT', body });
    expect(response.ok, await response.text()).toBe(true);
  }
  async function readValue(path: string): Promise<string | undefined> {
    const response = (await (await fetch(keyUrl(path))).json()) as {
      readonly node?: { readonly value?: string };
    };
    return response.node?.value;
  }

  const treeItem = (name: string) => page.getByRole('treeitem', { name, exact: true });
  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const valueRegion = () => page.getByRole('region', { name: 'Value' });
  const valueField = () => page.getByRole('textbox', { name: 'Value' });
  async function goTo(path: string): Promise<void> {
    await page.getByRole('textbox', { name: 'Key path' }).fill(path);
    await page.keyboard.press('Enter');
  }

  it('shows updated, created and deleted keys live', async () => {
    await treeItem('app').click();
    await treeItem('port').click();
    await put('/app/port', '81');
    await valueRegion().getByText('81').waitFor();
    await put('/app/new/key', 'deep');
    await treeItem('new').waitFor();
    await fetch(`${keyUrl('/app/new')}?recursive=true`, { method: 'DELETE' });
    await treeItem('new').waitFor({ state: 'detached' });
  });

  it('lists v3 keys by prefix and shows their changes live', async () => {
    const postV3 = async (method: string, body: object): Promise<void> => {
      const init = { method: 'POST', body: JSON.stringify(body) };
      expect((await fetch(`${storeUrl}/v3/kv/${method}`, init)).ok).toBe(true);
    };
    const keyValue = (key: string, value: string | Uint8Array) => ({
      key: btoa(key),
      value: Buffer.from(value).toString('base64'),
    });
    await postV3('put', keyValue('shop/name', 'corner'));
    await postV3('put', keyValue('other', 'x'));
    await button('v3 keyspace').click();
    const keys = page.getByRole('listbox', { name: 'Keys' });
    const names = () => keys.getByRole('option').allTextContents();

    await keys.getByRole('option', { name: 'other' }).waitFor({ state: 'attached' });
    await page.getByRole('textbox', { name: 'Key prefix' }).fill('shop/');
    await keys.getByRole('option', { name: 'other' }).waitFor({ state: 'detached' });
    await keys.selectOption({ label: 'shop/name' });
    await valueRegion().getByText('corner').waitFor();
    await postV3('put', keyValue('shop/name', new Uint8Array([255, 0, 65])));
    await valueRegion().getByText('ff 00 41').waitFor();
    await postV3('put', keyValue('shop/<b>new</b>', ''));
    await keys.getByRole('option', { name: '<b>new</b>' }).waitFor({ state: 'attached' });
    expect(await names()).toEqual(['shop/<b>new</b>', 'shop/name']);
    await postV3('deleterange', keyValue('shop/name', ''));
    await page.getByText('This key was deleted').waitFor();
    expect(await names()).toEqual(['shop/<b>new</b>']);
  });

  it('does not overwrite a concurrent change until the user confirms', async () => {
    await goTo('/app/name');
    await button('Edit').click();
    await valueField().fill('mine');
    await put('/app/name', 'theirs');
    await page.getByText('Its value is now theirs').waitFor();
    await button('Save').click();
    expect(await readValue('/app/name')).toBe('theirs');

    await button('Keep mine').click();
    await button('Save').click();
    await valueRegion().getByText('mine').waitFor();
    expect(await readValue('/app/name')).toBe('mine');
    await page
      .getByText(/corral etcdctl -n fake set --swap-with-index \d+ \/app\/name mine/)
      .waitFor();
  });

  it('creates and deletes a key with the keyboard alone', async () => {
    await treeItem('app').waitFor();
    await page.getByRole('tree').focus();
    for (const key of ['ArrowDown', 'ArrowRight']) await page.keyboard.press(key);
    await treeItem('name').waitFor();
    await button('New key').first().focus();
    await page.keyboard.press('Enter');
    await page.keyboard.type('color');
    for (const key of ['Tab', 'Tab']) await page.keyboard.press(key);
    await page.keyboard.type('red');
    await page.getByRole('textbox', { name: 'Path', exact: true }).press('Enter');
    await treeItem('color').waitFor();
    expect(await readValue('/app/color')).toBe('red');

    await page.locator('[role="tree"]:focus').waitFor();
    await button('Delete').press('Enter');
    await page.locator('button:focus', { hasText: 'Cancel' }).waitFor();
    await page.keyboard.press('Shift+Tab');
    await page.keyboard.press('Enter');
    await page.getByText('This key was deleted').waitFor();
    expect(await readValue('/app/color')).toBeUndefined();
  });

  it('escapes HTML in keys and values', async () => {
    const markup = '<img src=x onerror="document.title=1">';
    await put(`/odd/${markup}\n`, `<script>document.title=2</script>\u0000`);
    await goTo(`/odd`);
    await treeItem('odd').click();
    await treeItem(`${markup}\\u000a`).click();

    expect(await valueRegion().textContent()).toBe('<script>document.title=2</script>\\u0000');
    expect(await page.title()).toContain('Corral');
    expect(await page.locator('main img, main script').count()).toBe(0);
  });

  it('truncates a long value, and formats JSON on request', async () => {
    await put('/odd/long', 'x'.repeat(1024 * 1024));
    await goTo('/odd/long');
    await page.getByText('Showing the first 64 KiB').waitFor();
    expect(await button('Edit').isDisabled()).toBe(true);

    await put('/odd/json', '{"port":80}');
    await goTo('/odd/json');
    await button('Format JSON').click();
    expect(await valueRegion().textContent()).toBe('{\n  "port": 80\n}');
  });

  it("shows and watches fleet's hidden keys", async () => {
    await put('/_coreos.com/fleet/job', 'a');
    await page.getByRole('checkbox', { name: 'Hidden keys' }).check();
    await treeItem('_coreos.com').click();
    await treeItem('fleet').click();
    await treeItem('job').click();
    await put('/_coreos.com/fleet/job', 'b');
    await valueRegion().getByText('b', { exact: true }).waitFor();
  });

  it('shows an error if the store has no v2 API', async () => {
    const serverWithoutV2 = createServer((_request, response) => {
      response.writeHead(404).end('404 page not found\n');
    }).listen(0, '127.0.0.1');
    await once(serverWithoutV2, 'listening');
    source.useStore(`http://127.0.0.1:${(serverWithoutV2.address() as AddressInfo).port}`);
    await page.reload();
    await page.getByRole('alert').getByText('does not serve the v2 API').waitFor();

    source.useStore(storeUrl);
    await treeItem('app').waitFor();
    serverWithoutV2.close();
  });

  it('shows that updates are live once the watch has reconnected, even if no key changes', async () => {
    let isReachable = false;
    await page.route(/waitIndex=/, (route) => (isReachable ? route.continue() : route.abort()));
    await page.reload();
    await page.getByText('disconnected', { exact: true }).waitFor();

    isReachable = true;

    await page.getByText('live', { exact: true }).waitFor();
  });

  it('reloads the tree after missing more events than the store retains', async () => {
    await treeItem('app').click();
    await treeItem('port').click();
    await page.context().setOffline(true);
    // This write completes the pending watch. The next watch request fails because the browser is
    // offline.
    await put('/app/port', '82');
    await page.getByText('disconnected').waitFor();
    // Write more events than the store keeps in its watch history.
    const names = Array.from({ length: 1_200 }, (_, index) => `key-${index + 1_000}`);
    for (let start = 0; start < names.length; start += 100) {
      await Promise.all(names.slice(start, start + 100).map((name) => put(`/many/${name}`, name)));
    }
    await fetch(keyUrl('/app/name'), { method: 'DELETE' });
    await page.context().setOffline(false);
    await treeItem('name').waitFor({ state: 'detached' });

    await treeItem('many').click();
    await treeItem('key-1000').waitFor();
    await page.getByRole('tree').press('End');
    await treeItem('key-2199').waitFor();
    expect(await page.getByRole('treeitem').count()).toBeLessThan(100);
  });
});
